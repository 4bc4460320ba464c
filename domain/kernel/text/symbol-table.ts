/** Stores lists of recurring texts, such as each user's groups, in a quarter of the memory of an array. */
import { memoised } from '#domain/kernel/memoised.ts';

const SURROGATES = { from: 0xd800, count: 0x800 };

export interface SymbolTable {
  /** One character for each text. */
  encode(texts: readonly string[]): string;
  decode(encoded: string): string[];
}

export function createSymbolTable(): SymbolTable {
  const symbols = new Map<string, string>();
  const texts: string[] = [];
  const intern = (text: string): string =>
    memoised(symbols, text, () => {
      const index = texts.push(text) - 1;
      return String.fromCodePoint(index < SURROGATES.from ? index : index + SURROGATES.count);
    });
  return {
    encode: (list) => list.map(intern).join(''),
    decode(encoded) {
      const list: string[] = [];
      for (let offset = 0; offset < encoded.length; offset++) {
        const code = encoded.codePointAt(offset)!;
        if (code > 0xffff) offset++;
        list.push(texts[code < SURROGATES.from ? code : code - SURROGATES.count]!);
      }
      return list;
    },
  };
}
