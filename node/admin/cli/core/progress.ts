/** Prints progress to standard error, skipping repeats. */

import { printable } from './output.ts';

export function createProgressReporter(): (text: string) => void {
  let previous = '';
  return (text) => {
    if (text !== previous && text !== '') console.error(printable(text));
    previous = text;
  };
}
