// A dialog whose action runs only after a preview of the same input.
import { ApiError } from "./api.js";
import { formDialog } from "./dialog.js";
import { fill, h } from "./dom.js";

/**
 * @typedef {object} Preview
 * @property {Child} content
 * @property {() => Promise<unknown>} [run] Does what the content shows; none if there is nothing to do. With the
 *   result false, the dialog stays open.
 * @property {string} [label] Of the button for `run`, which may change it.
 * @property {boolean} [isBegun] A part has run, so the input is final.
 */

/**
 * Resolves as `formDialog`. If the route finds the preview outdated, the dialog shows a new one.
 * @param {object} form
 * @param {string} form.title
 * @param {Child} form.inputs
 * @param {(output: HTMLElement) => Promise<Preview>} form.preview It may show its progress in `output`, which leaves
 *   the document when the dialog closes.
 * @param {string} [form.label] Of the button for the preview.
 */
export function previewDialog({ title, inputs, preview, label = "Preview" }) {
  const [output, go] = [h("div", { class: "preview stack tight cards", role: "status", tabindex: -1 }), h("button")];
  /** @type {Preview | null} */
  let shown = null;
  let isFinal = false;
  const drawButton = () => {
    fill(go, shown?.run ? shown.label : label).className = shown?.run ? "danger" : "primary";
  };
  const forget = () => {
    shown = null;
    fill(output);
    drawButton();
  };
  const look = async () => {
    forget();
    shown = await preview(output).finally(() => fill(output));
    // The focus leaves the button and the fields, so that a second Enter confirms nothing.
    fill(output, shown.content).focus({ preventScroll: true });
    go.scrollIntoView({ block: "nearest" });
    return false;
  };
  const submit = async () => {
    const confirmed = shown;
    fields.inert = true;
    try {
      return await (confirmed?.run ?? look)();
    } catch (error) {
      if (!confirmed?.run || !(error instanceof ApiError && error.isOutdated)) throw error;
      await look();
      throw new Error(`${error.message} This is a new preview.`);
    } finally {
      isFinal ||= confirmed?.isBegun ?? false;
      fields.inert = isFinal;
      drawButton();
    }
  };
  const fields = h("div", { class: "stack", oninput: forget }, inputs);
  forget();
  return formDialog({ title, body: [fields, output], action: go, submit, isWide: true });
}
