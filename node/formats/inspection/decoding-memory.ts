/**
 * Limits the memory for decoded attachments in one thread. Each is held whole, here and in the main thread, while it waits
 * for a document reader. A message that does not fit waits for its turn, undecoded.
 */
import { WAIT_MS_MAX } from './limits.ts';
import { READER_BUSY, readerUnavailable } from './port.ts';

const MB = 1024 * 1024;
/** The total size of the messages that are decoded at once. */
const THREAD_BYTES_MAX = 8 * MB;
/** So many are decoded whatever their size, so that one slow document does not hold up all others. */
const MESSAGES_MIN = 2;
/** Smaller messages never wait. */
const COUNTED_BYTES_MIN = MB;

interface WaitingMessage {
  readonly sizeBytes: number;
  start(): void;
}

const waiting = new Set<WaitingMessage>();
let usedBytes = 0;
let runningCount = 0;

/** Rejects with the code `unavailable`, without calling `decode`, if the wait is too long. */
export async function withDecodingMemory<T>(sizeBytes: number, decode: () => Promise<T>): Promise<T> {
  if (sizeBytes < COUNTED_BYTES_MIN) return decode();
  await reserve(sizeBytes);
  try {
    return await decode();
  } finally {
    usedBytes -= sizeBytes;
    runningCount -= 1;
    admitWaiting();
  }
}

function reserve(sizeBytes: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      waiting.delete(message);
      reject(readerUnavailable(READER_BUSY));
      admitWaiting();
    }, WAIT_MS_MAX);
    const message: WaitingMessage = {
      sizeBytes,
      start() {
        clearTimeout(timer);
        resolve();
      },
    };
    waiting.add(message);
    admitWaiting();
  });
}

/** In order of arrival, so that smaller messages cannot starve a large one. */
function admitWaiting(): void {
  for (const message of waiting) {
    if (runningCount >= MESSAGES_MIN && usedBytes + message.sizeBytes > THREAD_BYTES_MAX) return;
    waiting.delete(message);
    usedBytes += message.sizeBytes;
    runningCount += 1;
    message.start();
  }
}
