/** Chooses which incoming mail is authenticated on behalf of the internal mail server, and which mail domain seals the results. */
import { Button, Checkbox, Group, NativeSelect, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DkimState } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ReasonButton } from '../../../components/form-dialog.tsx';
import { Card } from '../../../components/layout.tsx';
import { BodyText } from '../../../components/text.tsx';
import { useForm } from '../../../components/use-form.ts';

interface CardProps {
  readonly state: DkimState;
}

export function MailChecksCard({ state }: CardProps) {
  const { t } = useTranslation();
  const canEdit = useCan()('dkim.chooseChecks');
  const form = useForm(state.checks);
  const chosen = form.values;
  const { listeners, seals, sealer } = chosen;
  const checked = listeners === 'all' ? state.listeners : listeners;
  const choose = (names: string[]): void =>
    form.setValues({ listeners: state.listeners.every((one) => names.includes(one)) ? 'all' : names });
  const signing = state.domains.filter(({ keys }) => keys.some(({ status }) => status === 'signing'));
  return (
    <Card title={t('dkim.checks.title')} gap="md">
      <BodyText>{t('dkim.checks.text', { name: state.resultsName })}</BodyText>
      <Checkbox.Group label={t('dkim.checks.listeners')} value={[...checked]} onChange={choose}>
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
        <NativeSelect
          label={t('dkim.checks.sealer')}
          {...form.parsed('sealer', (domain) => domain || null)}
          disabled={!canEdit}
          data={[
            { value: '', label: t('dkim.checks.recipient') },
            ...new Set([...signing.map(({ domain }) => domain), ...(sealer === null ? [] : [sealer])]),
          ]}
        />
      )}
      {canEdit && (
        <Group>
          <ReasonButton
            button={
              <Button disabled={JSON.stringify(chosen) === JSON.stringify(state.checks)}>
                {t('dkim.checks.save')}
              </Button>
            }
            title={t('dkim.checks.title')}
            explanation={t('dkim.checks.why')}
            action={t('dkim.checks.save')}
            onConfirm={(reason) =>
              api.dkim.chooseChecks.mutate({
                ...chosen,
                listeners: listeners === 'all' ? 'all' : [...listeners],
                reason,
              })
            }
            invalidates={[['dkim']]}
          />
        </Group>
      )}
    </Card>
  );
}
