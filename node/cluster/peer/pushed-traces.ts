/**
 * Release 0.3.0 pushes its trace journals to another gateway; later ones have their history pulled by `web`. This route
 * stores them in `trace-copies/<node>/<journal>.jsonl`, with the same format and size limits as the originals.
 * `PUT trace/<node>/<journal>?from=&at=` appends lines.
 *
 * `from` is the position in the owner's journal that the copy must have reached, and `at` is the position after the new
 * lines (`<inode>.<offset>`, opaque to the holder). The response is 204 once they are stored, or 409 with `{at}`, the
 * position from which the owner should continue (null if unknown). A crash can duplicate lines, which readers tolerate.
 * `web` expires the lines, and removes the folder of a gateway that has sent none for the retention period.
 */

import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type ClosableRoute,
  jsonReply,
  type PeerReply,
  type PeerRequest,
  readWholeBody,
} from '#node/cluster/peer/link/peer-route.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { openRotatedFile, type RotatedFile } from '#node/platform/files/rotated-file.ts';
import { JOURNALS, type JournalName } from '#node/storage/trace/journal.ts';

const CHUNK_BYTES_MAX = 8 * 1024 * 1024; // Fits a 1 MB chunk plus the line for a message with thousands of recipients.
const POSITION_PATTERN = /^\d{1,20}\.\d{1,16}$/;

interface JournalCopy {
  readonly file: RotatedFile;
  /** Null if unknown. */
  position: string | null;
}

export function pushedTracesRoute(root: string): ClosableRoute {
  const copies = new Map<string, JournalCopy>();

  function closeCopies(owner: string): void {
    for (const journal of JOURNALS) {
      copies.get(`${owner}/${journal}`)?.file.close();
      copies.delete(`${owner}/${journal}`);
    }
  }

  function getCopy(owner: string, journal: JournalName): JournalCopy {
    const key = `${owner}/${journal}`;
    const folder = join(root, owner);
    if (!existsSync(folder)) closeCopies(owner);
    const copy = copies.get(key) ?? {
      file: openRotatedFile(folder, journal),
      position: readPosition(join(folder, `${journal}.at`)),
    };
    copies.set(key, copy);
    return copy;
  }

  async function put({ from, path, query, body }: PeerRequest): Promise<PeerReply> {
    const [owner = '', name = ''] = path;
    const journal = JOURNALS.find((candidate) => candidate === name);
    const position = query.get('at') ?? '';
    if (owner !== from || journal === undefined || !POSITION_PATTERN.test(position)) return { status: 400 };
    const copy = getCopy(owner, journal);
    if (query.get('from') !== (copy.position ?? 'start')) {
      return jsonReply({ at: copy.position }, 409);
    }
    const lines = await readWholeBody(body, CHUNK_BYTES_MAX);
    if (lines === null) return { status: 413 };
    const folder = join(root, owner);
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    copy.file.append(lines);
    copy.position = position;
    const positionFile = join(folder, `${journal}.at`);
    replaceFile(positionFile, position, FILE_MODE);
    return { status: 204 };
  }

  return {
    route: { method: 'PUT', prefix: 'trace', handle: put },
    close() {
      for (const { file } of copies.values()) file.close();
    },
  };
}

function readPosition(path: string): string | null {
  try {
    const text = readFileSync(path, 'utf8');
    return POSITION_PATTERN.test(text) ? text : null;
  } catch {
    return null; // There is no file before the first chunk.
  }
}
