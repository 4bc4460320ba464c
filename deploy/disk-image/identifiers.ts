/** Identifiers that the tools would pick at random, derived from the image's inputs to make the build reproducible. */
import { uuidOf } from '../debian/bill-of-materials.ts';

const NAMES = ['disk', 'bios', 'efi', 'rootPartition', 'root', 'hashSeed'] as const;

export type Identifiers = Readonly<Record<(typeof NAMES)[number], string>>;

export const identifiersOf = (content: string): Identifiers =>
  Object.fromEntries(NAMES.map((name) => [name, uuidOf(`${name} ${content}`)])) as Identifiers;
