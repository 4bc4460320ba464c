/** A token that lets one more member in: its role, then the command for the new machine, shown this one time. */
import { Button, Radio, Stack, Textarea } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { FormDialog, singleLine } from '../../components/form-dialog.tsx';
import { useForm } from '../../components/use-form.ts';
import { JoinToken } from './token-shown.tsx';

type TokenRequest = Parameters<typeof api.cluster.token.mutate>[0];
type TokenRole = NonNullable<TokenRequest['role']>;

const ROLES: readonly TokenRole[] = ['auto', 'voter', 'gateway', 'standby', 'witness'];

export function TokenDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ role: 'auto' as TokenRole, reason: '' });
  const { role, reason } = form.values;
  return (
    <FormDialog
      title={t('cluster.token.title')}
      size="lg"
      explanation={t('cluster.token.text')}
      action={t('cluster.token.make')}
      onClose={onClose}
      onSubmit={() => api.cluster.token.mutate({ role, reason: reason.trim() })}
      renderResult={(token) => (
        <JoinToken token={token} isWitness={role === 'witness'}>
          <Button onClick={onClose}>{t('close')}</Button>
        </JoinToken>
      )}
    >
      <Radio.Group label={t('cluster.token.role')} {...form.field('role')}>
        <Stack gap="xs" mt="xs">
          {ROLES.map((value) => (
            <Radio
              key={value}
              value={value}
              label={t(`clusterRole.${value}.name`)}
              description={t(`clusterRole.${value}.does`)}
            />
          ))}
        </Stack>
      </Radio.Group>
      <Textarea
        label={t('reason.label')}
        description={t('reason.help')}
        {...form.parsed('reason', singleLine)}
        maxLength={500}
        autosize
        minRows={1}
      />
    </FormDialog>
  );
}
