/** Tells `receive` who may connect and what they may say: connection rules, and limits for all connections. */
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { tellReceive } from './published-file.ts';

/** Gives the function that stops it. The text is a storage format, read by node/mail/receive/connection-policy/policy-file.ts. */
export const tellDoor = (layout: Layout, models: ReadModels, log: Log): (() => void) =>
  tellReceive(layout.receiveConnectionRules, models, log, ({ door: { rules, limits } }) =>
    JSON.stringify({ v: 1, rules, limits }),
  ).stop;
