/** The dependencies that the modules of `protect` and the mail services of `web` share. Each module picks the ones it needs. */

import type { ClockMonitor } from '#node/platform/clock/clock-watch.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { SystemQueuePorts } from '#node/storage/queue/queue-writer.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface MailContext extends SystemQueuePorts {
  readonly settings: Settings;
  readonly node: string;
  readonly hostname: string;
  readonly models: ReadModels;
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly nowMs: () => number;
  /** If absent, the clock is trusted. */
  readonly clock?: ClockMonitor;
  readonly log: Log;
}
