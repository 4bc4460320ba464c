/** Chooses which incoming mail is authenticated on behalf of the internal mail server, and which mail domain seals the results. */

import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DkimState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';

export function MailChecksCard({ state }: { state: DkimState }) {
  const { t } = useTranslation();
  const canEdit = useCan()('dkim.chooseChecks');
  const form = useForm(state.checks);
  const draft = form.values;
  const { listeners, seals, sealer } = draft;
  const checked = listeners === 'all' ? state.listeners : listeners;
  const selectListeners = (names: string[]): void =>
    form.setValues({ listeners: state.listeners.every((name) => names.includes(name)) ? 'all' : names });
  const signingDomains = state.domains.filter(({ keys }) => keys.some(({ status }) => status === 'signing'));
  const sealerChoices = new Set(signingDomains.map(({ domain }) => domain));
  if (sealer !== null) sealerChoices.add(sealer);
  const isDirty = JSON.stringify(draft) !== JSON.stringify(state.checks);
  return (
    <Card title={t('dkim.checks.title')} gap="md">
      <BodyText>{t('dkim.checks.text', { name: state.resultsName })}</BodyText>
      <Checkbox.Group label={t('dkim.checks.listeners')} value={[...checked]} onChange={selectListeners}>
        <Stack gap="xs" mt="xs">
          {state.listeners.map((name) => (
            <Checkbox key={name} value={name} label={name} disabled={!canEdit} />
          ))}
        </Stack>
      </Checkbox.Group>
      <Checkbox
        label={t('dkim.checks.seals')}
        description={t('dkim.checks.sealsHelp')}
        {...form.checkbox('seals')}
        disabled={!canEdit}
      />
      {seals && (
        <SelectField
          label={t('dkim.checks.sealer')}
          {...form.parsed('sealer', (domain) => domain || null)}
          disabled={!canEdit}
          data={[{ value: '', label: t('dkim.checks.recipient') }, ...sealerChoices]}
        />
      )}
      {canEdit && (
        <Group>
          <ReasonButton
            needsReason={false}
            button={<Button disabled={!isDirty}>{t('dkim.checks.save')}</Button>}
            title={t('dkim.checks.title')}
            explanation={t('dkim.checks.why')}
            action={t('dkim.checks.save')}
            onConfirm={(reason) =>
              api.dkim.chooseChecks.mutate({
                ...draft,
                listeners: listeners === 'all' ? 'all' : [...listeners],
                reason,
              })
            }
            invalidates={[trpc.dkim]}
          />
        </Group>
      )}
    </Card>
  );
}
