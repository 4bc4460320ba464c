/** Stream `discovery-settings`: the recipients whose domain keys are discovered. Off by default. */
import { z } from 'zod';
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';
import { addressPatterns, matchesAny } from '#domain/pki/partners/key-search.ts';

export const DISCOVERY_SETTINGS_STREAM = 'discovery-settings';

export const discoverySettingsSchema = z.strictObject({
  enabled: z.boolean(),
  /** Empty means all. */
  only: addressPatterns.default([]),
  except: addressPatterns.default([]),
});

export type DiscoverySettings = z.infer<typeof discoverySettingsSchema>;

type Configure = Timed<{ type: 'ConfigureDiscovery'; settings: DiscoverySettings }>;
type Configured = Timed<{ type: 'DiscoveryConfigured'; settings: DiscoverySettings }>;

export const discoverySettingsDecider: Decider<Configure, Configured, DiscoverySettings> = {
  zero: { enabled: false, only: [], except: [] },
  schemas: { DiscoveryConfigured: 1 },
  decide: ({ settings, at }, before) =>
    textOf(settings) === textOf(before) ? accept() : accept({ type: 'DiscoveryConfigured', settings, at }),
  evolve: (_, { settings }) => settings,
};

const textOf = ({ enabled, only, except }: DiscoverySettings): string =>
  JSON.stringify([enabled, only, except]);

export const coversAddress = ({ enabled, only, except }: DiscoverySettings, address: string): boolean =>
  enabled && (only.length === 0 || matchesAny(only, address)) && !matchesAny(except, address);
