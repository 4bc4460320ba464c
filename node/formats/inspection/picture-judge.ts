/** Judges the pictures of one message, within the limits that they share. */
import { hash } from 'node:crypto';
import { asBuffer } from '#domain/formats/mime/text.ts';
import type { DocumentLimits, PicturePlacement } from '#node/formats/documents/reader-context.ts';
import { type Dimensions, readDimensions } from '#node/formats/pictures/dimensions.ts';
import { isIcon, isPageSized } from '#node/formats/pictures/size-classes.ts';
import { DOCUMENT_MS_MAX, MESSAGE_MS_MAX, MESSAGE_OCR_MS_MAX, MESSAGE_PICTURES_MS_MAX } from './limits.ts';
import { isPictureReadable } from './picture-verdict.ts';
import type { DocumentPort, DocumentResponse, FoundPicture } from './port.ts';

/** Even after slow documents, each attempt at a message gets this long for its pictures. */
const WAIT_MS_MIN = 10_000;

interface PictureVerdict {
  readonly isReadable: boolean;
  /** The recognised text. It counts even if the picture is unreadable. */
  readonly text: string;
}

/** Returns null for a picture that is skipped. Rejects with the code `unavailable` if the message has to wait. */
type JudgePicture = (picture: FoundPicture) => Promise<PictureVerdict | null>;

/** The dimensions are 0 if the format is not known. */
export function identifyPicture(bytes: Uint8Array): Dimensions & { readonly hash: string } {
  const size = readDimensions(asBuffer(bytes));
  return { hash: hash('sha256', bytes), width: size?.width ?? 0, height: size?.height ?? 0 };
}

export function createPictureJudge(
  port: DocumentPort,
  limits: DocumentLimits,
  knownPictures: ReadonlySet<string> | undefined,
): JudgePicture {
  const startMs = performance.now();
  const responses = new Map<string, DocumentResponse>();
  let usedCpuMs = 0;
  let hasUsedOcr = false;
  let deadlineMs: number | undefined;

  async function read(
    key: string,
    bytes: Uint8Array,
    placement: PicturePlacement,
  ): Promise<DocumentResponse | undefined> {
    const isPage = placement === 'page';
    const allowsOcr = usedCpuMs < MESSAGE_OCR_MS_MAX;
    if (responses.has(key) || usedCpuMs >= (isPage ? MESSAGE_OCR_MS_MAX : MESSAGE_PICTURES_MS_MAX))
      return responses.get(key);
    deadlineMs ??= Math.max(startMs + MESSAGE_MS_MAX, performance.now() + WAIT_MS_MIN);
    const response = await port({
      task: { kind: 'picture', isPage, allowsOcr },
      bytes,
      isText: false,
      depth: 0,
      limits,
      timeoutMs: DOCUMENT_MS_MAX,
      waitMs: Math.max(0, deadlineMs - performance.now()),
    });
    // A cached result is charged its original processor time, so that the cache cannot change a decision.
    usedCpuMs += response.cpuTimeMs;
    hasUsedOcr ||= response.picture?.recognised !== undefined;
    if (!isPage || response.picture) responses.set(key, response);
    return response;
  }

  return async ({ bytes, placement: foundPlacement }) => {
    const size = readDimensions(asBuffer(bytes));
    const isInDocument = foundPlacement === 'figure' || foundPlacement === 'illustration';
    const placement = !isInDocument && isPageSized(size) ? 'page' : foundPlacement;
    if (placement !== 'page' && isIcon(size)) return null;
    const key = hash('sha256', bytes);
    if (knownPictures?.has(key)) return null;
    if (size === null) return { isReadable: isPictureReadable(placement, size, null), text: '' };
    const response = await read(key, bytes, placement);
    if (response === undefined || response.unreadable.length > 0) return { isReadable: false, text: '' };
    const reading = response.picture ?? null;
    // If the time for OCR ran out before this picture, it is unreadable.
    // A few rows of a table would otherwise pass as a logo, or as the labels of a chart.
    const hasMissedOcr = hasUsedOcr && reading !== null && reading.letters > 0 && !reading.recognised;
    return {
      isReadable: !hasMissedOcr && isPictureReadable(placement, size, reading),
      text: reading?.recognised?.text ?? '',
    };
  };
}
