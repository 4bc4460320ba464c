/** Validates what the confined process returns. A document may have taken the process over, so none of it is trusted. */
import { z } from 'zod';
import { COUNT_MAX } from '#domain/policy/content/content-query.ts';
import { UNREADABLE_CAUSES } from '#domain/policy/content/inspection.ts';
import { PICTURE_PLACEMENTS } from '#node/formats/documents/reader-context.ts';
import { PIXELS_MAX } from '#node/formats/pictures/dimensions.ts';
import { DOCUMENT_PICTURES_MAX } from './limits.ts';
import type { DocumentRequest, DocumentResult } from './port.ts';

const TYPES_MAX = 100;
/** These limit the work that a sheet causes in this process. The side length is also Tesseract's maximum. */
const SHEET_SIDE_MAX = 32_767;
const SHEET_PHRASES_MAX = 50_000;

const coordinate = z.number().int().min(0).max(SHEET_SIDE_MAX);
const letterCount = z.number().min(0).max(PIXELS_MAX);
const boxSchema = z.object({ left: coordinate, top: coordinate, right: coordinate, bottom: coordinate });
/** Tesseract gets nothing but these pixels. */
const sheetSchema = z
  .object({
    width: coordinate.min(1),
    height: coordinate.min(1),
    pixels: z.instanceof(Uint8Array),
    phrases: z.array(boxSchema.extend({ letters: letterCount })).max(SHEET_PHRASES_MAX),
  })
  .refine(({ width, height, pixels }) => pixels.length === width * height && pixels.length <= PIXELS_MAX);

const resultSchema = z.object({
  unreadable: z.array(z.enum(UNREADABLE_CAUSES)).max(UNREADABLE_CAUSES.length),
  remainingLimits: z.object({ unpackedBytes: z.number(), files: z.number(), characters: z.number() }),
  matches: z
    .array(
      z.object({
        counts: z.record(z.string(), z.number().int().min(0).max(COUNT_MAX)),
        found: z.record(z.string(), z.array(z.number().int()).max(2 * COUNT_MAX)),
      }),
    )
    .optional(),
  files: z.array(z.instanceof(Uint8Array)).optional(),
  pictures: z
    .array(z.object({ bytes: z.instanceof(Uint8Array), placement: z.enum(PICTURE_PLACEMENTS) }))
    .max(DOCUMENT_PICTURES_MAX)
    .optional(),
  examination: z
    .object({
      isPhoto: z.boolean(),
      isAnimated: z.boolean(),
      letters: letterCount,
      sheet: sheetSchema.optional(),
    })
    .optional(),
  threadKeys: z.array(z.string()).optional(),
  text: z.string().optional(),
  types: z
    .array(z.string().regex(/^[\w.+-]{1,30}\/[\w.+-]{1,100}$/))
    .min(1)
    .max(TYPES_MAX)
    .optional(),
});

/** Keeps only the fields that the task requested, so that no text can reach a decision record. */
export function validateResult(message: unknown, { task }: DocumentRequest): DocumentResult | null {
  const { data } = resultSchema.safeParse(message);
  if (!data) return null;
  const {
    unreadable,
    remainingLimits,
    matches = [],
    text,
    types,
    files,
    threadKeys,
    pictures,
    examination,
  } = data;
  if (task.kind === 'picture') return null;
  if (task.kind === 'examine') return { unreadable, remainingLimits, examination };
  if (task.kind === 'thread')
    return threadKeys === undefined ? null : { unreadable, remainingLimits, threadKeys };
  if (task.kind === 'check') return files === undefined ? null : { unreadable, remainingLimits, files };
  if (task.kind === 'detect') return types === undefined ? null : { unreadable, remainingLimits, types };
  if (task.kind === 'text') return text === undefined ? null : { unreadable, remainingLimits, text };
  const isValid =
    matches.length === task.searches.length &&
    matches.every(({ counts, found }, i) => {
      const keys: readonly string[] = task.searches[i]!.query.keys;
      return Object.keys({ ...counts, ...found }).every((key) => keys.includes(key));
    });
  return isValid ? { unreadable, remainingLimits, matches, ...(pictures && { pictures }) } : null;
}
