/** Reads and records the settings in the event log (domain/admin/settings/log-settings.ts). */
import type { Setting } from '#domain/kernel/setting.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { DeciderRefusal } from '#node/admin/server/api/decider-refusals.ts';
import { recordSetting, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { loadSetting } from '#node/storage/ledger/execute.ts';

export function logSettingsService(deps: ServiceDeps) {
  return {
    get: <Value>(setting: Setting<Value>): Promise<Value> =>
      loadSetting(deps.ledger, setting).catch(throwRefusal),
    set: <Value>(setting: Setting<Value, DeciderRefusal>, value: Value, actor: Actor): Promise<void> =>
      recordSetting(deps, setting, value, actor),
  };
}
