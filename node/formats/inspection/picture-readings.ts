/**
 * Reads pictures for all messages of a process: the confined process decodes one, and Tesseract then recognises its text.
 * Results are cached by hash, in memory only. A message that would wait long is deferred while its picture is still being
 * read, so that it frees its place in the pipeline and finds the result at its next attempt.
 */
import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { asBuffer } from '#domain/formats/mime/text.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { readDimensions } from '#node/formats/pictures/dimensions.ts';
import { isPageSized } from '#node/formats/pictures/size-classes.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { WAIT_MS_MAX } from './limits.ts';
import { type DocumentPort, type DocumentRequest, type DocumentResponse, readerUnavailable } from './port.ts';
import { recogniseSheet } from './recognise-sheet.ts';
import type { Recognise, Tesseract } from './tesseract.ts';

const CACHE_CHARACTERS_MAX = 4_000_000;
const ENTRY_CHARACTERS = 400;
/** Recognised text is message content, so it does not stay in memory for long. */
const CACHE_TTL_MS = 3_600_000;
/** Per lane. */
const PICTURES_QUEUED_MAX = 8;
/** Per lane. A waiting message occupies one of a worker's eight slots. */
const WAITING_MESSAGES_MAX = 3;
/** How long a message waits if its lane is full. It is enough for a cached result, and for a logo without OCR. */
const BRIEF_WAIT_MS = 100;
const BUSY_MESSAGE = 'pictures are still being read';

type Reading = Omit<DocumentResponse, 'remainingLimits'>;
type PictureTask = Extract<DocumentRequest['task'], { kind: 'picture' }>;

const NOTHING_RECOGNISED = { text: '', doubtfulLetters: 0, hasDoubtfulNumber: false };

/** Adds the task `picture` to `readConfined`, and tells it whether the pictures of a document will go through OCR. */
export function withPictureReading(
  readConfined: DocumentPort,
  tesseract: Pick<Tesseract, 'find'>,
): DocumentPort {
  const cache = new LRUCache<string, Reading>({
    maxSize: CACHE_CHARACTERS_MAX,
    sizeCalculation: ({ picture }) => ENTRY_CHARACTERS + (picture?.recognised?.text.length ?? 0),
    ttl: CACHE_TTL_MS,
    ttlAutopurge: true,
  });
  // Two lanes, so that a logo never waits for a scan.
  const lanes = { small: new Lane(), large: new Lane() };

  async function findOrQueue(lane: Lane, request: DocumentRequest, task: PictureTask): Promise<Reading> {
    const recognise = task.allowsOcr ? await tesseract.find() : null;
    if (task.isPage && recognise === null) return { unreadable: [], cpuTimeMs: 0 };
    const key = `${recognise === null ? 'examined' : 'recognised'} ${hash('sha256', request.bytes)}`;
    const known = cache.get(key) ?? lane.findQueued(key);
    if (known !== undefined) return known;
    if (lane.queuedCount >= (request.isOptional ? 1 : PICTURES_QUEUED_MAX))
      throw readerUnavailable(BUSY_MESSAGE);
    return lane.enqueue(key, async () => {
      const { reading, hasCrashed } = await readPicture(request, readConfined, recognise);
      if (!hasCrashed) cache.set(key, reading);
      return reading;
    });
  }

  return async (request) => {
    const { task, bytes, limits, waitMs } = request;
    if (task.kind === 'count' && !request.isText) {
      const recognise = await withTimeout(tesseract.find(), waitMs, () => {
        throw readerUnavailable('OCR is still starting');
      });
      return readConfined({ ...request, task: { ...task, hasOcr: recognise !== null } });
    }
    if (task.kind !== 'picture') return readConfined(request);
    const lane = task.isPage || isPageSized(readDimensions(asBuffer(bytes))) ? lanes.large : lanes.small;
    const reading = await lane.waitFor(findOrQueue(lane, request, task), waitMs);
    return { ...reading, remainingLimits: limits };
  };
}

interface Attempt {
  readonly reading: Reading;
  /** Tesseract crashed, so another attempt may give a different result. */
  readonly hasCrashed?: boolean;
}

/** Without `recognise`, the picture is only examined. */
async function readPicture(
  request: DocumentRequest,
  readConfined: DocumentPort,
  recognise: Recognise | null,
): Promise<Attempt> {
  const task = { kind: 'examine', wantsSheet: recognise !== null } as const;
  const { examination, unreadable, cpuTimeMs } = await readConfined({
    ...request,
    task,
    waitMs: WAIT_MS_MAX,
  });
  if (examination === undefined) return { reading: { unreadable, cpuTimeMs } };
  const { sheet, ...features } = examination;
  if (recognise === null) return { reading: { unreadable, cpuTimeMs, picture: features } };
  if (sheet === undefined)
    return { reading: { unreadable, cpuTimeMs, picture: { ...features, recognised: NOTHING_RECOGNISED } } };
  const { recognised, hasCrashed, cpuTimeMs: ocrTimeMs } = await recogniseSheet(sheet, recognise);
  const totalMs = cpuTimeMs + ocrTimeMs;
  if (recognised === null) return { reading: { unreadable: ['no-text'], cpuTimeMs: totalMs }, hasCrashed };
  return { reading: { unreadable, cpuTimeMs: totalMs, picture: { ...features, recognised } } };
}

/** Reads one picture at a time, and limits the number of messages that wait for it. */
class Lane {
  readonly #lock = new Lock();
  readonly #queued = new Map<string, Promise<Reading>>();
  #waitingMessages = 0;

  /** Includes the picture that is being read. */
  get queuedCount(): number {
    return this.#queued.size;
  }

  findQueued(key: string): Promise<Reading> | undefined {
    return this.#queued.get(key);
  }

  enqueue(key: string, read: () => Promise<Reading>): Promise<Reading> {
    const reading = this.#lock.run(read).finally(() => this.#queued.delete(key));
    this.#queued.set(key, reading);
    return reading;
  }

  /** Every wait for a picture goes through here, whether it is for Tesseract to start, for the confined process or for OCR. */
  async waitFor(reading: Promise<Reading>, waitMs: number): Promise<Reading> {
    if (this.#isFull()) {
      const result = await withTimeout(reading, BRIEF_WAIT_MS);
      if (result !== null) return result;
      if (this.#isFull()) throw readerUnavailable(BUSY_MESSAGE);
    }
    this.#waitingMessages += 1;
    try {
      return await withTimeout(reading, waitMs, () => {
        throw readerUnavailable(BUSY_MESSAGE);
      });
    } finally {
      this.#waitingMessages -= 1;
    }
  }

  #isFull(): boolean {
    return this.#waitingMessages >= WAITING_MESSAGES_MAX;
  }
}
