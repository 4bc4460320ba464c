/** Finds where a typed address differs from the suggested one, so that the sender can see it. Pure. */

export interface AddressParts {
  readonly before: string;
  readonly differing: string;
  readonly after: string;
}

/** The differing part is widened to whole words, so that a missing letter can be pointed out too. Case is ignored. */
export function splitAtDifference(address: string, other: string): AddressParts {
  const words = splitWords(address);
  const otherWords = splitWords(other);
  const start = countEqual(words, otherWords);
  const end = words.length - countEqual(words.slice(start).reverse(), otherWords.slice(start).reverse());
  return {
    before: words.slice(0, start).join(''),
    differing: words.slice(start, end).join(''),
    after: words.slice(end).join(''),
  };
}

/** Each separator is a word of its own. */
const splitWords = (address: string): string[] => address.match(/[^.@_+-]+|./gu) ?? [];

function countEqual(words: readonly string[], otherWords: readonly string[]): number {
  const index = words.findIndex((word, i) => word.toLowerCase() !== otherWords[i]?.toLowerCase());
  return index === -1 ? words.length : index;
}
