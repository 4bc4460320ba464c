/** Simulates a keyboard-only user. Locators only identify the target; nothing is focused, filled or clicked by script. */
import type { Locator, Page } from 'playwright-core';
import { until } from '#test/support/gateway/until.ts';
import { CONTROLS, FOCUS_FAULT, NOTE_STOPS, ROUND_FAULTS } from './focus-faults.ts';

const TIMEOUT_MS = 120_000;
const BEGIN_ROUND = `window.first = document.activeElement; window.hasLeft = false; window.controls = ${CONTROLS};
  window.stops = new Map([[first, ${FOCUS_FAULT}]]); 0`;
/** A date field has several stops, so the first stop counts only after the focus has left it. */
const IS_ROUND = `document.querySelector('[role=dialog]')
  ? (hasLeft ||= document.activeElement !== first) && document.activeElement === first
  : !document.activeElement.closest('main')`;
const STOPS_MAX = 300; // No page has this many stops, so reaching the limit means that the focus is trapped.

/** The key that moves the focus towards an element; none if it has the focus or has left the document. */
const keyTowards = (wanted: {
  ownerDocument: { activeElement: never };
  compareDocumentPosition(other: never): number;
}) => {
  const place = wanted.compareDocumentPosition(wanted.ownerDocument.activeElement);
  return place === 0 || place & 1 ? null : place & 4 ? 'Shift+Tab' : 'Tab'; // 1: disconnected; 4: the focus is after it.
};

export class Keys {
  readonly #page: Page;

  private constructor(page: Page) {
    this.#page = page;
  }

  /** Call this before the page is loaded. */
  static async on(page: Page): Promise<Keys> {
    await page.addInitScript(NOTE_STOPS);
    return new Keys(page);
  }

  /** Waits until the focus is visible, and on `wanted` if that is given. */
  async waitForFocus(wanted?: Locator): Promise<void> {
    let fault = '';
    const isThere = async (): Promise<boolean> => {
      fault = await this.#page.evaluate<string>(FOCUS_FAULT);
      if (fault === '' && (await wanted?.and(this.#page.locator(':focus')).count()) === 0)
        fault = `the focus is not on ${wanted}`;
      return fault === '';
    };
    await until(isThere, TIMEOUT_MS, () => fault);
  }

  async reach(wanted: Locator): Promise<void> {
    await wanted.and(this.#page.locator(':not(:disabled)')).waitFor();
    let target = await wanted.elementHandle(); // Resolving a locator costs more than a key press.
    for (let stops = 0; stops < STOPS_MAX; stops++) {
      let key = await target.evaluate(keyTowards);
      if (key === null) {
        target = await wanted.elementHandle(); // The page may have changed meanwhile.
        key = await target.evaluate(keyTowards);
      }
      if (key === null) return this.waitForFocus(wanted);
      await this.#page.keyboard.press(key);
    }
    throw new Error(`Tab does not reach ${wanted}`);
  }

  async press(wanted: Locator, key = 'Enter'): Promise<void> {
    await this.reach(wanted);
    await this.#page.keyboard.press(key);
  }

  /** Replaces the existing text. */
  async type(wanted: Locator, text: string): Promise<void> {
    await this.press(wanted, 'Control+a');
    await this.#page.keyboard.type(text);
  }

  /** Presses `key` until the focus leaves the page content or wraps around in a dialog. Returns the defects found. */
  async checkTabOrder(key: 'Tab' | 'Shift+Tab' = 'Tab'): Promise<string[]> {
    const page = this.#page;
    await page.evaluate(BEGIN_ROUND);
    for (let stops = 0; stops < STOPS_MAX; stops++) {
      await page.keyboard.press(key);
      if (await page.evaluate(IS_ROUND)) return page.evaluate<string[]>(ROUND_FAULTS);
    }
    return ['the focus is trapped'];
  }
}
