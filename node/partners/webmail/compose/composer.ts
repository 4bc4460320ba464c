/** What a session writes with: made when somebody writes for the first time. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import type { ParentCalls } from '#node/platform/runtime/parent-calls.ts';
import { boxPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { type Drafts, draftsOf } from './drafts.ts';
import { type WrittenFiles, writtenFiles } from './sealed-uploads.ts';

export interface Writing {
  readonly files: () => Promise<WrittenFiles>;
  readonly drafts: Drafts;
  /** Ids of messages of this session that a gateway has; the server may hold its copy a little longer. */
  readonly taken: Set<string>;
}

export interface WritingStart {
  /** The sealed files of the mailbox. */
  readonly folder: string;
  /** Where what is written is put for the server to take. */
  readonly written: string;
  readonly publicKey: string;
  readonly shared: SharedSettings;
}

interface Writer {
  readonly start: WritingStart;
  readonly parent: ParentCalls;
  readonly privateKey: () => Buffer;
}

const known = new WeakMap<Writer, Writing>();

/** One for each session. */
export function writingOf(session: Writer): Writing {
  const writing = known.get(session) ?? openWriting(session);
  known.set(session, writing);
  return writing;
}

function openWriting({ start, parent, privateKey }: Writer): Writing {
  const keys = { gateways: fromBase64Url(start.shared.spoolKey), mailbox: fromBase64Url(start.publicKey) };
  let opening: Promise<WrittenFiles> | null = null;
  const files = (): Promise<WrittenFiles> => {
    const again = (): void => {
      opening = null; // After a failed sync, or on a disk that was full, it begins anew.
    };
    opening ??= writtenFiles(start.written, keys, again);
    opening.catch(again);
    return opening;
  };
  const drafts = draftsOf(start.folder, boxPrivateKey(privateKey()), files, parent);
  return { files, drafts, taken: new Set() };
}
