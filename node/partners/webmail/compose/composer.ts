/** A session's state for composing messages, created on first use. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DEFAULT_SIGN_IN } from '#domain/policy/sign-in-methods.ts';
import type { Keyring, SealingOptions } from '#node/partners/webmail/mailbox/keyring.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import type { ComposeParent } from './compose-calls.ts';
import { createDrafts, type Drafts } from './drafts.ts';
import { openSealedUploads, type SealedUploads } from './sealed-uploads.ts';

export interface Composer {
  readonly getUploads: () => Promise<SealedUploads>;
  /** How to seal a text about the message with this name, which is empty for a new one. */
  getSealingOptions(original: string): Promise<SealingOptions>;
  readonly drafts: Drafts;
}

interface ComposerConfig {
  /** The sealed files of the mailbox. */
  readonly folder: string;
  /** The folder from which the server collects uploads. */
  readonly uploadFolder: string;
  readonly shared: SharedSettings;
}

interface ComposingSession {
  readonly config: ComposerConfig;
  readonly parent: ComposeParent;
  readonly keyring: Keyring;
}

const composers = new WeakMap<ComposingSession, Composer>();

/** One per session. */
export function getComposer(session: ComposingSession): Composer {
  const composer = composers.get(session) ?? createComposer(session);
  composers.set(session, composer);
  return composer;
}

function createComposer({ config, parent, keyring }: ComposingSession): Composer {
  let opening: Promise<SealedUploads> | null = null;
  const getUploads = (): Promise<SealedUploads> => {
    const reset = (): void => {
      opening = null; // Start over after a failed sync or a full disk.
    };
    opening ??= openSealedUploads(config.uploadFolder, fromBase64Url(config.shared.spoolKey), reset);
    opening.catch(reset);
    return opening;
  };
  async function getSealingOptions(original: string): Promise<SealingOptions> {
    const rows = original === '' ? [] : await parent.listItems({});
    const row = rows.find(({ name }) => name === original);
    return keyring.getSealingOptions(row && (row.signIn ?? DEFAULT_SIGN_IN));
  }
  const drafts = createDrafts(config.folder, keyring, { getUploads, getSealingOptions }, parent);
  return { getUploads, getSealingOptions, drafts };
}
