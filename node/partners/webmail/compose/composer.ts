/** What a session writes with: made when somebody writes for the first time. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import type { ParentCalls } from '#node/platform/runtime/parent-calls.ts';
import { boxPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { type Drafts, draftsOf } from './drafts.ts';
import { type SealedUploads, sealedUploads } from './sealed-uploads.ts';

export interface Composer {
  readonly files: () => Promise<SealedUploads>;
  readonly drafts: Drafts;
  /** Ids of messages of this session that a gateway has; the server may hold its copy a little longer. */
  readonly taken: Set<string>;
}

export interface ComposerConfig {
  /** The sealed files of the mailbox. */
  readonly folder: string;
  /** Where what is written is put for the server to take. */
  readonly written: string;
  readonly publicKey: string;
  readonly shared: SharedSettings;
}

interface Writer {
  readonly start: ComposerConfig;
  readonly parent: ParentCalls;
  readonly privateKey: () => Buffer;
}

const known = new WeakMap<Writer, Composer>();

/** One for each session. */
export function composerOf(session: Writer): Composer {
  const composer = known.get(session) ?? createComposer(session);
  known.set(session, composer);
  return composer;
}

function createComposer({ start, parent, privateKey }: Writer): Composer {
  const keys = { gateways: fromBase64Url(start.shared.spoolKey), mailbox: fromBase64Url(start.publicKey) };
  let opening: Promise<SealedUploads> | null = null;
  const files = (): Promise<SealedUploads> => {
    const again = (): void => {
      opening = null; // After a failed sync, or on a disk that was full, it begins anew.
    };
    opening ??= sealedUploads(start.written, keys, again);
    opening.catch(again);
    return opening;
  };
  const drafts = draftsOf(start.folder, boxPrivateKey(privateKey()), files, parent);
  return { files, drafts, taken: new Set() };
}
