/** The recipients whose domain keys are discovered. Off by default. */
import { z } from 'zod';
import { defineSetting } from '#domain/kernel/setting.ts';
import { addressPatternsSchema, matchesAny } from '#domain/pki/partners/key-search.ts';

export const discoverySettingsSchema = z.strictObject({
  enabled: z.boolean(),
  /** Empty means all. */
  only: addressPatternsSchema.default([]),
  except: addressPatternsSchema.default([]),
});

export type DiscoverySettings = z.infer<typeof discoverySettingsSchema>;

export const discoverySetting = defineSetting({
  name: 'domainKeyDiscovery',
  stream: 'discovery-settings',
  event: 'DiscoveryConfigured',
  field: 'settings',
  schema: discoverySettingsSchema,
  initial: { enabled: false, only: [], except: [] },
  admin: {
    change: {
      name: 'discovery.configure',
      access: 'trust',
      needsReason: true,
      sensitiveAction: 'change-trust',
    },
    audit: 'own-section',
  },
});

export const coversAddress = ({ enabled, only, except }: DiscoverySettings, address: string): boolean =>
  enabled && (only.length === 0 || matchesAny(only, address)) && !matchesAny(except, address);
