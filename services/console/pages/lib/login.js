// The token or the password, which lasts as long as the tab.
import { field, formDialog } from "./dialog.js";
import { h } from "./dom.js";

const KEY = `login ${location.pathname}`;

/** @type {Promise<boolean> | null} */
let asking = null;
let hasDeclined = false;

/** The header Authorization, or null. */
export function authorization() {
  return sessionStorage.getItem(KEY);
}

/** @param {string | null} header */
function remember(header) {
  if (header === null) sessionStorage.removeItem(KEY);
  else sessionStorage.setItem(KEY, header);
  dispatchEvent(new Event("login"));
}

export function signOut() {
  remember(null);
  location.reload();
}

/** Takes a token from the link that `barnabas console` prints, and removes it from the address. */
export function takeTokenFromLink() {
  const token = /^#token=([!-~]+)$/.exec(location.hash)?.[1];
  if (!token) return;
  remember(`Bearer ${token}`);
  history.replaceState(null, "", "#/");
}

/**
 * @param {string} user Empty for a token.
 * @param {string} secret
 */
function headerFor(user, secret) {
  if (user) return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${secret}`)))}`;
  if (!/^[ -~]+$/.test(secret)) throw new Error("A token has only ASCII characters.");
  return `Bearer ${secret.trim()}`;
}

/**
 * Asks for a login after status 401, once for all requests that wait. Returns whether to try again.
 * @param {object} refusal
 * @param {boolean} refusal.hasUsers
 * @param {string} refusal.message Of the endpoint; it says where the token is.
 * @param {string | null} refusal.refused The login that the request had.
 * @param {boolean} refusal.insists Asks also if the user has closed the dialog before.
 */
export async function signIn({ hasUsers, message, refused, insists }) {
  if (asking) return asking;
  if (authorization() !== null && authorization() !== refused) return true;
  if (hasDeclined && !insists) return false;
  remember(null);
  const user = h("input", { autocomplete: "username" });
  const secret = h("input", { type: "password", required: true, autocomplete: "current-password" });
  asking = formDialog({
    title: "Sign in",
    action: "Sign in",
    error: refused ? `The endpoint did not accept that ${refused.startsWith("Basic") ? "password" : "token"}.` : "",
    body: hasUsers
      ? [field("User", user), field("Password", secret, "To use a token, enter it here and leave the user empty.")]
      : field("Token", secret, message.replace(/^.*?TOKEN'\. /, "")),
    submit: () => remember(headerFor(user.value, secret.value)),
  });
  hasDeclined = !(await asking);
  asking = null;
  return !hasDeclined;
}
