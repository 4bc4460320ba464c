/** Reads this gateway's earlier routes from the audit log. They show whether an answer of the setup has ever been in effect. */

import { z } from 'zod';
import {
  type ChangedEntry,
  settingsDecider,
  settingsFileStream,
  settingsStream,
} from '#domain/admin/setup/settings-record.ts';
import {
  applicableScopes,
  type GatewayLocation,
  SHARED_SETTINGS_STREAM,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import { type Decider, decodeEvent } from '#domain/kernel/decider.ts';
import { parseWrittenSettings } from '#node/admin/features/system/settings/settings-entries.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

/** Only what an answer sets, because the audit log may mask the other fields. */
const routeSchema = z.object({
  domain: z.string(),
  host: z.string(),
  port: z.number().default(25),
  tls: z.string().default('opportunistic'),
});

export type RouteTarget = z.infer<typeof routeSchema>;

/** The routes just before or just after a change. */
export interface RoutesVersion {
  readonly atMs: number;
  readonly routes: readonly RouteTarget[];
}

interface RecordedChange {
  readonly at: number;
  readonly entries: readonly (ChangedEntry & { readonly scope?: string })[];
}

type Ledger = Pick<LedgerPort, 'readStream'>;

export const toRouteTargets = (value: unknown): RouteTarget[] =>
  Array.isArray(value) ? value.flatMap((row) => routeSchema.safeParse(row).data ?? []) : [];

async function readEvents<Command, Event extends { readonly type: string }, State>(
  ledger: Ledger,
  decider: Decider<Command, Event, State, string>,
  stream: string,
): Promise<Event[]> {
  return (await ledger.readStream(stream)).map((event) => decodeEvent<Event>(decider, event));
}

/** Leaves out the changes that were rolled back. */
export async function readRouteHistory(ledger: Ledger, gateway: GatewayLocation): Promise<RoutesVersion[]> {
  const events = [
    ...(await readEvents(ledger, settingsDecider, settingsStream(gateway.node))),
    ...(await readEvents(ledger, settingsDecider, settingsFileStream(gateway.node))),
    ...(await readEvents(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM)),
  ];
  const changes: RecordedChange[] = [];
  for (const event of events) {
    if (event.type === 'SettingsPutBack' || event.type === 'SharedSettingsRolledBack') changes.pop();
    else if ('entries' in event) changes.push(event);
  }
  const scopes = applicableScopes(gateway);
  return changes.flatMap(({ at, entries }) =>
    entries
      .filter(({ name, scope }) => name === 'send.routes' && (scope === undefined || scopes.includes(scope)))
      .flatMap(({ before, after }) => [before, after])
      .map((text) => ({ atMs: at, routes: toRouteTargets(parseWrittenSettings(text)) })),
  );
}
