/**
 * Reduces a text to a skeleton, so that texts that look alike compare equal despite other alphabets, full-width forms,
 * accents, digits used as letters, invisible characters, or white space and punctuation between letters.
 *
 * The mapping is deliberately coarse and is applied to both sides of a comparison. A false positive merely removes a
 * tag that resembles one of ours.
 */

/** A Latin letter followed by its look-alikes: Cyrillic, Greek, Armenian, small capitals, digits. NFKD covers the rest. */
const CONFUSABLES = [
  'aаАαΑᴀɑ4@',
  'bвВβΒʙьЬъƄ68',
  'cсСϲᴄϹ€',
  'dԁԀᴅđɗδ',
  'eеЕεΕёᴇɛ3',
  'fꜰғҒƒ',
  'gɡɢգԌ9',
  'hһНнНΗʜհҺħ',
  'iіІιΙıɪɩӀӏ1lL|ǀ∣¦׀ןاΙLʟ',
  'jјЈյᴊ',
  'kкКκΚᴋ',
  'mмМΜᴍ',
  'nпПηΝɴոռ',
  'oоОοΟօ0ο٥σ০øᴏ○',
  'pрРρΡᴘ',
  'qԛԚզ',
  'rгʀᴦ',
  'sѕЅꜱ5$ʂ',
  'tтТτΤᴛ7ŧ',
  'uυսᴜцʋ',
  'vνѴѵᴠ',
  'wωԝԜшᴡѡ',
  'xхХχΧ×',
  'yуУγΥʏүҮ',
  'zΖζᴢ2',
];
const LATIN_CONFUSABLE = new Map(
  CONFUSABLES.flatMap((group) => {
    const [latin, ...others] = Array.from(group);
    return others.map((character): [string, string] => [character, latin!]);
  }),
);

const cache = new Map<string, string>();
/** Real mail uses few distinct characters. The limit keeps a flood of different ones from growing the cache. */
const CACHE_SIZE_MAX = 5_000;

/** The skeleton of one character: zero or more lower-case letters. */
export function characterSkeleton(character: string): string {
  const cached = cache.get(character);
  if (cached !== undefined) return cached;
  let skeleton = '';
  for (const part of character.normalize('NFKD')) {
    const letter = LATIN_CONFUSABLE.get(part) ?? part.toLowerCase().replace('ß', 'ss').replace('æ', 'ae');
    skeleton += letter.replace(/[^a-z]/g, '');
  }
  if (cache.size < CACHE_SIZE_MAX) cache.set(character, skeleton);
  return skeleton;
}

/** Joins the parts, collapsing letter pairs that look like one letter and German umlaut transcriptions (ae, oe, ue). */
export function joinSkeleton(parts: Iterable<string>): string {
  return Array.from(parts)
    .join('')
    .replace(/rn/g, 'm')
    .replace(/vv/g, 'w')
    .replace(/([aou])e/g, '$1');
}

export const toSkeleton = (text: string): string => joinSkeleton(Array.from(text, characterSkeleton));

/** A skeleton and, for each of its letters, the index of the source character. */
export interface IndexedSkeleton {
  readonly letters: readonly string[];
  readonly offsets: readonly number[];
}

/** The pairs that `joinSkeleton` collapses, in the same order. Where `joined` is null, the first letter is kept. */
const LETTER_PAIRS = [
  { firstLetters: 'r', second: 'n', joined: 'm' },
  { firstLetters: 'v', second: 'v', joined: 'w' },
  { firstLetters: 'aou', second: 'e', joined: null },
] as const;

/** Builds a searchable skeleton of a longer text, with the same letters that `joinSkeleton` would produce. */
export function buildIndexedSkeleton(characters: readonly string[]): IndexedSkeleton {
  const letters: string[] = [];
  const offsets: number[] = [];
  for (const [index, character] of characters.entries()) {
    for (const letter of characterSkeleton(character)) {
      letters.push(letter);
      offsets.push(index);
    }
  }
  return LETTER_PAIRS.reduce<IndexedSkeleton>(mergePairs, { letters, offsets });
}

function mergePairs(
  { letters, offsets }: IndexedSkeleton,
  { firstLetters, second, joined }: (typeof LETTER_PAIRS)[number],
): IndexedSkeleton {
  const mergedLetters: string[] = [];
  const mergedOffsets: number[] = [];
  for (let position = 0; position < letters.length; position += 1) {
    const letter = letters[position] as string;
    const isPair = firstLetters.includes(letter) && letters[position + 1] === second;
    mergedLetters.push(isPair ? (joined ?? letter) : letter);
    mergedOffsets.push(offsets[position] as number);
    if (isPair) position += 1;
  }
  return { letters: mergedLetters, offsets: mergedOffsets };
}
