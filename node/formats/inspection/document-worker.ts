/**
 * The confined process that reads documents, one at a time. It has no settings, tokens or environment, and can read no
 * file except the program's.
 *
 * Requests are frames on standard input. Results go to descriptor 3, because libraries may print to standard output.
 * Both are used as files: on Node.js 26, a `Socket` would need the network permission.
 */
import { writeFileSync } from 'node:fs';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { asBuffer, latin1Text } from '#domain/formats/mime/text.ts';
import type { ContentMatcher } from '#domain/policy/content/content-matcher.ts';
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { isContainerType } from '#node/formats/documents/file-type.ts';
import { readOutlookThread } from '#node/formats/documents/outlook-thread.ts';
import { readDocument } from '#node/formats/documents/read-document.ts';
import type { PictureSink } from '#node/formats/documents/reader-context.ts';
import { examinePicture } from '#node/formats/pictures/examine-picture.ts';
import { decodeFrame, encodeFrame, readFrameSync } from '#node/platform/ipc/frame.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';
import { checkFile } from './check-file.ts';
import { readArchivedMessage, readFileParts } from './message-parts.ts';
import { type PackedQuery, unpackQuery } from './packed-query.ts';
import type { PartReader } from './part-context.ts';
import { PictureCollector } from './picture-collector.ts';
import type { DocumentRequest, DocumentResult, DocumentTask } from './port.ts';

type Task<Kind> = Extract<DocumentTask, { kind: Kind }>;

interface TextSink {
  write(chunk: string): void;
  /** Ends one text, so that no match spans two. */
  end(): void;
  readonly pictures?: PictureSink;
}

const REQUEST_DESCRIPTOR = 0;
const RESULT_DESCRIPTOR = 3;
const CACHED_MATCHERS_MAX = 64;

const matchers = boundedCache<ContentMatcher>(CACHED_MATCHERS_MAX);

async function getMatcher(query: PackedQuery): Promise<ContentMatcher> {
  const key = latin1Text(query.bytes);
  const matcher = matchers.get(key) ?? (await loadContentMatcher(unpackQuery(query)));
  matchers.set(key, matcher);
  return matcher;
}

async function respond(request: DocumentRequest): Promise<DocumentResult> {
  const { task, limits } = request;
  if (task.kind === 'detect') return listTypes(request);
  if (task.kind === 'thread')
    return { unreadable: [], remainingLimits: limits, threadKeys: readOutlookThread(request.bytes) };
  if (task.kind === 'check') return checkFile(request, task.memberBytesMax);
  if (task.kind === 'picture') throw new Error('not a task of this process');
  if (task.kind === 'examine') {
    const examination = examinePicture(asBuffer(request.bytes), task.wantsSheet) ?? undefined;
    return { unreadable: [], remainingLimits: limits, examination };
  }
  if (task.kind === 'text') return extractText(request, task);
  return countMatches(request, task);
}

async function extractText(request: DocumentRequest, task: Task<'text'>): Promise<DocumentResult> {
  let text = '';
  const append = (chunk: string): void => {
    text += chunk.slice(0, task.charactersMax + 1 - text.length);
  };
  let isAtLineStart = true;
  const unreadable = await readInto(request, {
    write(chunk) {
      append(chunk);
      if (chunk !== '') isAtLineStart = chunk.endsWith('\n');
    },
    end() {
      if (!isAtLineStart && text.length < task.charactersMax) append('\n');
      isAtLineStart = true;
    },
  });
  return { unreadable, remainingLimits: request.limits, text };
}

async function countMatches(request: DocumentRequest, task: Task<'count'>): Promise<DocumentResult> {
  const scans = await Promise.all(
    task.searches.map(async ({ query, found }) => (await getMatcher(query)).scan(found)),
  );
  const pictures = new PictureCollector({ hasOcr: task.hasOcr ?? false });
  const unreadable = await readInto(request, {
    pictures,
    write(chunk) {
      for (const scan of scans) scan.write(chunk);
    },
    end() {
      for (const scan of scans) scan.end();
    },
  });
  return {
    unreadable,
    remainingLimits: request.limits,
    matches: scans.map((scan) => ({ counts: scan.counts(), found: scan.found() })),
    pictures: pictures.list(),
  };
}

async function listTypes({ bytes, limits }: DocumentRequest): Promise<DocumentResult> {
  const types = new Set<string>();
  const causes = new Set<UnreadableCause>();
  await readDocument(bytes, limits, {
    filesOnly: true,
    text() {},
    reportUnreadable: (cause) => void causes.add(cause),
    message: () => void causes.add('unsupported'),
    file(type) {
      types.add(type);
      return isContainerType(type);
    },
  });
  return { unreadable: [...causes], remainingLimits: limits, types: [...types] };
}

async function readInto(
  { task, bytes, isText, depth, limits }: DocumentRequest,
  sink: TextSink,
): Promise<UnreadableCause[]> {
  const isPreview = task.kind === 'text';
  const causes = new Set<UnreadableCause>();
  const reportUnreadable = (cause: UnreadableCause): void => void causes.add(cause);
  const reader: PartReader = {
    places: new Set(['attachments']),
    limits,
    text(text) {
      if (text.length > limits.characters) causes.add('too-large');
      sink.write(text.slice(0, Math.max(0, limits.characters)));
      limits.characters -= text.length;
      sink.end();
    },
    async document(file, level) {
      const message = (raw: Uint8Array, messageDepth: number): Promise<void> => {
        sink.end();
        return readArchivedMessage(raw, messageDepth, reader);
      };
      await readDocument(
        file,
        limits,
        { text: sink.write, reportUnreadable, message, pictures: sink.pictures, isPreview },
        level,
      );
      sink.end();
    },
    picture({ bytes: picture, placement }) {
      const isAccepted = sink.pictures?.add(asBuffer(picture), placement) ?? placement === 'inline';
      if (!isAccepted) causes.add('no-text');
    },
    reportUnreadable,
    reportUnknownCharset: () => reportUnreadable('unsupported'),
  };
  if (isText) await reader.text(new TextDecoder().decode(bytes), []);
  else await readFileParts(bytes, depth, reader);
  return [...causes];
}

// Loaded now: if it is missing, as during an upgrade, mail must wait rather than count as unreadable.
await import('unpdf/pdfjs');

const reply = (message: DocumentResult | 'ready'): void =>
  writeFileSync(RESULT_DESCRIPTOR, encodeFrame(message));

/** An exception ends the process, and so does a promise that never settles. The parent reports the document as unreadable. */
async function serve(): Promise<void> {
  reply('ready');
  for (let frame = readFrameSync(REQUEST_DESCRIPTOR); frame; frame = readFrameSync(REQUEST_DESCRIPTOR)) {
    reply(await respond(decodeFrame(frame) as DocumentRequest));
    freeBuffer(frame);
    await yieldToEventLoop(); // V8 finishes collections, and PDF.js its clean-up, in tasks.
  }
  process.exit(0);
}

// Not awaited: a module that is loaded on demand may depend on this one.
setImmediate(() => void serve());
