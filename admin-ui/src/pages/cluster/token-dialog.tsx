/** Creates a join token for a chosen role, and shows the command for the new machine once. */
import { Button, Group, Radio, Stack, Textarea } from '@mantine/core';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { ClusterToken } from '../../api/types.ts';
import { CopyTextButton } from '../../components/buttons.tsx';
import { FormDialog, singleLine } from '../../components/form-dialog.tsx';
import { formatDateTime } from '../../components/format.tsx';
import { Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';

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

const LOOPBACK = /^(127\.|localhost\b|\[?::1\]?)/;

interface JoinTokenProps {
  readonly token: ClusterToken;
  readonly isWitness: boolean;
  /** Additional buttons. */
  readonly children?: ReactNode;
}

/** The join command to run on the new machine, and the token's expiry. */
export function JoinToken({ token, isWitness, children }: JoinTokenProps) {
  const { t } = useTranslation();
  const command = `sealgate ${isWitness ? 'witness' : 'cluster'} join ${token.address} ${token.token}`;
  return (
    <Stack>
      <Notice tone="calm" title={t('cluster.token.once')}>
        {t('cluster.token.until', { time: formatDateTime(token.expiresAtMs) })}
      </Notice>
      {LOOPBACK.test(token.address) && (
        <Notice tone="warn">{t('cluster.token.loopback', { address: token.address })}</Notice>
      )}
      <BodyText>{t(isWitness ? 'cluster.token.typeWitness' : 'cluster.token.type')}</BodyText>
      <pre className="sg-surface sg-source">{command}</pre>
      <Group justify="flex-end">
        <CopyTextButton text={command} />
        {children}
      </Group>
    </Stack>
  );
}
