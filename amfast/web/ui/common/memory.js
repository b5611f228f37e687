/**
 * Keeps settings in the browser. Without them the web UI works, too.
 */

/**
 * @param {string} name
 * @param {string} [otherwise]
 */
export function recall(name, otherwise = "") {
  try {
    return localStorage.getItem(name) ?? otherwise;
  } catch {
    return otherwise;
  }
}

/**
 * @param {string} name
 * @param {string} value
 */
export function remember(name, value) {
  try {
    localStorage.setItem(name, value);
  } catch {
    // The browser does not allow it.
  }
}
