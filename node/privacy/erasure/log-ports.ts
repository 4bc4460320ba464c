/** What an erasure needs to search and redact the event log. */

import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface LogPorts {
  readonly ledger: LedgerPort;
  readonly models: ReadModels;
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly keys: KeysPort;
  readonly settings: Settings;
  readonly nowMs: () => number;
}
