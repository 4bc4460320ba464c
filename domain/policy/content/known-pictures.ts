/** Recurring pictures, such as a signature's logo, that an operator has declared harmless. Content conditions ignore them. */
import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

const PICTURES_MAX = 500; // Their hashes are sent to the document reader with every document.
export const DESCRIPTION_CHARS_MAX = 200;

export const knownPicturesSchema = z
  .array(
    z.strictObject({
      /** Of the picture's file, in lower-case hex. */
      sha256: z.string().regex(/^[0-9a-f]{64}$/, FIELD_MESSAGES.sha256),
      description: z.string().min(1).max(DESCRIPTION_CHARS_MAX),
    }),
  )
  .max(PICTURES_MAX);

export type KnownPicture = z.infer<typeof knownPicturesSchema>[number];

/** Distinct and sorted, so that neither the order nor a description changes the key of a search. */
export const knownPictureHashes = (pictures: readonly KnownPicture[] = []): string[] =>
  [...new Set(pictures.map(({ sha256 }) => sha256))].sort();
