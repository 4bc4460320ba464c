/** A session's state for composing messages, created on first use. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import type { ParentCalls } from '#node/platform/runtime/parent-calls.ts';
import { boxPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { type Drafts, draftsOf } from './drafts.ts';
import { type SealedUploads, sealedUploads } from './sealed-uploads.ts';

export interface Composer {
  readonly files: () => Promise<SealedUploads>;
  readonly drafts: Drafts;
  /** The ids of this session's messages that a gateway has collected. The server may keep its copy a little longer. */
  readonly taken: Set<string>;
}

interface ComposerConfig {
  /** The sealed files of the mailbox. */
  readonly folder: string;
  /** The folder from which the server collects uploads. */
  readonly written: string;
  readonly publicKey: string;
  readonly shared: SharedSettings;
}

interface ComposingSession {
  readonly start: ComposerConfig;
  readonly parent: ParentCalls;
  readonly privateKey: () => Buffer;
}

const composers = new WeakMap<ComposingSession, Composer>();

/** One per session. */
export function composerOf(session: ComposingSession): Composer {
  const composer = composers.get(session) ?? createComposer(session);
  composers.set(session, composer);
  return composer;
}

function createComposer({ start, parent, privateKey }: ComposingSession): Composer {
  const keys = { gateways: fromBase64Url(start.shared.spoolKey), mailbox: fromBase64Url(start.publicKey) };
  let opening: Promise<SealedUploads> | null = null;
  const files = (): Promise<SealedUploads> => {
    const reset = (): void => {
      opening = null; // Start over after a failed sync or a full disk.
    };
    opening ??= sealedUploads(start.written, keys, reset);
    opening.catch(reset);
    return opening;
  };
  const drafts = draftsOf(start.folder, boxPrivateKey(privateKey()), files, parent);
  return { files, drafts, taken: new Set() };
}
