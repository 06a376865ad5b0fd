// Modal forms, questions before destructive actions, and short messages.
import { fill, h } from "./dom.js";

/**
 * @param {string} label
 * @param {HTMLElement} control
 * @param {string | HTMLElement} [hint]
 */
export function field(label, control, hint) {
  control.setAttribute("aria-label", label);
  return h("label", "field", h("span", "", label), control, hint && h("small", "", hint));
}

/** @param {unknown} error */
export function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Resolves to true when `submit` has succeeded, and to false when the user has closed the dialog. Neither a double
 * click, nor Enter in a field, presses a button of the class "danger".
 * @param {object} form
 * @param {string} form.title
 * @param {Child} form.body
 * @param {string | HTMLButtonElement} form.action The button that submits, or its label.
 * @param {(cautious: boolean) => unknown} form.submit The dialog shows what it throws, and stays open then or if it
 *   returns false. Pass `cautious` to a route that warns; it is false once the user has seen the warning.
 * @param {boolean} [form.isDestructive]
 * @param {boolean} [form.isWide]
 * @param {string} [form.error]
 * @returns {Promise<boolean>}
 */
export function formDialog({ title, body, action, submit, isDestructive, isWide, error }) {
  const problem = h("p", { class: "problem", role: "alert", tabindex: -1 }, error);
  const go = typeof action === "string" ? h("button", "", action) : action;
  const cancel = h("button", { type: "button", autofocus: isDestructive, onclick: () => dialog.close() }, "Cancel");
  let [isBusy, isWarned] = [false, false];
  /** @param {boolean} warned */
  const setWarned = (warned) => {
    isWarned = warned;
    if (typeof action === "string")
      fill(go, action, warned && " anyway").className = warned || isDestructive ? "danger" : "primary";
  };
  /** @param {Event} event */
  const onsubmit = async (event) => {
    event.preventDefault();
    if (isBusy) return;
    isBusy = true;
    problem.textContent = "";
    go.setAttribute("aria-busy", "true");
    try {
      if ((await submit(!isWarned)) !== false) dialog.close("done");
    } catch (failure) {
      if (dialog.open) fill(problem, messageOf(failure)).scrollIntoView({ block: "nearest" });
      else toast(messageOf(failure));
      if (Object(failure).isRisky) {
        setWarned(true);
        problem.focus();
      }
    }
    go.removeAttribute("aria-busy");
    isBusy = false;
  };
  /** @param {Event} event */
  const onkeydown = (event) => {
    const isEnter = event instanceof KeyboardEvent && event.key === "Enter";
    const isInField = event.target instanceof Element && event.target.matches("input, select");
    if (isEnter && (event.repeat || isInField) && go.matches(".danger")) event.preventDefault();
  };
  go.addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
  setWarned(false);
  const attributes = { onsubmit, onkeydown, oninput: () => setWarned(false) };
  const form = h("form", attributes, h("h2", "", title), body, problem, h("footer", "", cancel, go));
  /** @type {HTMLDialogElement} */
  const dialog = h("dialog", { class: isWide && "wide", "aria-label": title }, form);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(dialog.returnValue === "done");
    });
  });
}

/**
 * Asks before something that cannot be undone. The focus begins on Cancel.
 * @param {string} action Such as "Delete topic".
 * @param {string} name Of what it applies to.
 * @param {string} consequence
 * @param {(cautious: boolean) => Promise<unknown>} submit
 */
export function confirm(action, name, consequence, submit) {
  const body = [h("p", "subject", name), h("p", "", consequence)];
  return formDialog({ title: `${action}?`, body, action, submit, isDestructive: true });
}

export const toasts = h("div", { class: "toasts", role: "status" });

/** @param {string} text */
export function toast(text) {
  const line = toasts.appendChild(h("p", "", text));
  setTimeout(() => line.remove(), 5000);
}

/**
 * A check box.
 * @param {string} label
 * @param {boolean} checked
 */
export function option(label, checked) {
  const input = h("input", { type: "checkbox", checked });
  return { element: h("label", "check", input, label), input };
}
