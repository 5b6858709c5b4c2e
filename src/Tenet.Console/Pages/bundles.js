// The editor and the charts are large, so they are loaded when they are first needed. A build without Node.js lacks them.

/**
 * @template Module
 */
class Bundle {
  #name;
  /** @type {Promise<Module | null> | undefined} */
  #loading;
  /**
   * Undefined until it is loaded, and null if it cannot be.
   * @type {Module | null | undefined}
   */
  module;

  /** @param {string} name */
  constructor(name) {
    this.#name = name;
  }

  /** @returns {Promise<Module | null>} */
  load() {
    this.#loading ??= import(`./bundles/${this.#name}.js`).catch(() => null).then(module => this.module = module);
    return this.#loading;
  }
}

/** @type {Bundle<typeof import('../Bundles/code.js')>} */
export const codeBundle = new Bundle('code');

/** @type {Bundle<typeof import('../Bundles/plot.js')>} */
export const plotBundle = new Bundle('plot');

class Shown extends HTMLElement {
  /** @type {(element: HTMLElement) => () => void} */
  start = () => () => {};
  /** @type {(() => void) | null} */
  #stop = null;

  connectedCallback() {
    if (this.isConnected) this.#stop ??= this.start(this);
  }

  disconnectedCallback() {
    this.#stop?.();
    this.#stop = null;
  }
}

customElements.define('while-shown', Shown);

/**
 * An element that calls `start` whenever it enters the page, and the function that this returns when it leaves.
 * The libraries listen to the window, which would keep every view that was ever shown in memory.
 * @param {Shown['start']} start
 * @returns {HTMLElement}
 */
export const whileShown = start => Object.assign(new Shown(), { start });
