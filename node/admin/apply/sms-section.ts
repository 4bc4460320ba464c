/** The SMS provider in the `sealgate apply` file. Its password is kept in a separate file. */

import {
  canKeepSecret,
  needsSecret,
  smsSetting,
  smsSettingsSchema,
} from '#domain/partners/sms/sms-settings.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { diff, isMapping } from './diff.ts';
import { readPassword } from './referenced-files.ts';
import { type Section, validate } from './section.ts';

export const smsSection: Section = {
  name: 'sms',
  fetchCurrent: async (api) => (await api.sms.settings.query()).settings,
  async plan(input, context) {
    const { api } = context;
    const path = ['sms'];
    const { settings: current, hasSecret } = await api.sms.settings.query();
    const { passwordFile, ...fields } = isMapping(input) ? input : {};
    // The provider is replaced as a whole, because its fields depend on its kind.
    const settings = validate(
      context,
      path,
      smsSettingsSchema,
      isMapping(input) ? { ...current, ...fields } : input,
    );
    const lines = settings ? diff(current, settings) : [];
    if (!settings || lines.length === 0) return [];
    const { provider } = settings;
    context.plannedState.hasSmsProvider = Boolean(provider);
    const decision = smsSetting.decide({ value: { settings, secret: '' }, at: 0 }, smsSetting.initialState);
    if (decision.kind === 'refused')
      context.reportProblem([...path, 'provider'], refusal(decision.refusal).message);
    const isStored = hasSecret && canKeepSecret(current.provider, provider) && passwordFile === undefined;
    const secret =
      provider && needsSecret(provider) && !isStored ? readPassword(context, path, passwordFile) : undefined;
    return [{ sign: '~', path, lines, run: (reason) => api.sms.set.mutate({ settings, secret, reason }) }];
  },
};
