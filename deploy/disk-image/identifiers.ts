/** Identifiers that the tools would pick at random, derived from the image's inputs to make the build reproducible. */
import { deriveUuid } from '../debian/bill-of-materials.ts';

const NAMES = ['disk', 'bios', 'efi', 'rootPartition', 'root', 'hashSeed'] as const;

export type Identifiers = Readonly<Record<(typeof NAMES)[number], string>>;

export const deriveIdentifiers = (content: string): Identifiers =>
  Object.fromEntries(NAMES.map((name) => [name, deriveUuid(`${name} ${content}`)])) as Identifiers;
