// Creates and finds elements.

/**
 * Creates an element. An attribute whose name starts with "on" adds an event listener.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string | number | boolean | EventListener | null | undefined>} attributes
 * @param {...(Node | string | null | undefined)} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element.addEventListener(name.slice(2), /** @type {EventListener} */ (value));
    else if (value === true) element.setAttribute(name, '');
    else if (value !== false && value !== null && value !== undefined) element.setAttribute(name, `${value}`);
  }
  element.append(...children.filter((c) => c !== null && c !== undefined));
  return element;
}

/**
 * Marks a button as unavailable. Unlike a disabled button, it keeps the keyboard focus, and its listener is still called.
 * @param {Element} button
 * @param {boolean} unavailable
 */
export function setUnavailable(button, unavailable) {
  button.setAttribute('aria-disabled', `${unavailable}`);
}

/**
 * Whether an element lies between the top and the bottom of the window.
 * @param {Element} element
 */
export function isInView(element) {
  const { top, bottom } = element.getBoundingClientRect();
  return top > -1 && bottom < innerHeight + 1;
}

/**
 * Returns a value that the page is known to have, such as an element that it has built.
 * @template T
 * @param {T | null | undefined} value
 * @returns {T}
 */
export function present(value) {
  if (value === null || value === undefined) throw new TypeError('a part of the page is missing');
  return value;
}
