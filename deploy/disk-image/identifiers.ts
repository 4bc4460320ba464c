/** Identifiers that the tools would pick at random, derived from the image's inputs to make the build reproducible. */
import { createHash } from 'node:crypto';

const NAMES = ['disk', 'bios', 'efi', 'rootPartition', 'root', 'hashSeed'] as const;

export type Identifiers = Readonly<Record<(typeof NAMES)[number], string>>;

/** RFC 9562 §5.8 */
function uuidOf(text: string): string {
  const hash = createHash('sha256').update(text).digest('hex');
  return hash.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');
}

export const identifiersOf = (content: string): Identifiers =>
  Object.fromEntries(NAMES.map((name) => [name, uuidOf(`${name} ${content}`)])) as Identifiers;
