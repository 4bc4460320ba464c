/** Creates a join token for a chosen role, and shows the command for the new machine once. */
import { Button, Group, Radio, Stack, Textarea } from '@mantine/core';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { ClusterToken } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { CopyTextButton } from '#ui/components/buttons.tsx';
import { FormDialog, toSingleLine } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';

type TokenRequest = Parameters<typeof api.cluster.token.mutate>[0];
type TokenRole = NonNullable<TokenRequest['role']>;

const ROLES = INPUTS.cluster.token.role;

const CUT_OFF_CHOICES = ['later', 'accept', 'defer'] as const;
/** The value of the setting `spool.shadow` for each choice. */
const SHADOW_MODES = { accept: 'prefer', defer: 'require' } as const;

/** `needsCutOffChoice` is true until an operator has chosen how an isolated site handles mail. */
export function TokenDialog({ needsCutOffChoice, onClose }: { needsCutOffChoice: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({
    role: 'auto' as TokenRole,
    whenCutOff: 'later' as (typeof CUT_OFF_CHOICES)[number],
    reason: '',
  });
  const { role, whenCutOff, reason } = form.values;
  const can = useCan();
  const showCutOffChoice = needsCutOffChoice && role !== 'witness' && can('settings.changeSystem');
  const submit = async (): Promise<ClusterToken> => {
    const token = await api.cluster.token.mutate({ role, reason: reason.trim() });
    if (showCutOffChoice && whenCutOff !== 'later') {
      const entries = [{ scope: 'cluster', name: 'spool.shadow', value: SHADOW_MODES[whenCutOff] }];
      await api.settings.changeSystem.mutate({
        entries,
        reason: reason.trim() || t('cluster.cutOff.reason'),
      });
    }
    return token;
  };
  return (
    <FormDialog
      title={t('cluster.token.title')}
      size="lg"
      explanation={t('cluster.token.text')}
      action={t('cluster.token.make')}
      onClose={onClose}
      onSubmit={submit}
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
      {showCutOffChoice && (
        <Radio.Group
          label={t('cluster.cutOff.label')}
          description={t('cluster.cutOff.help')}
          {...form.field('whenCutOff')}
        >
          <Stack gap="xs" mt="xs">
            {CUT_OFF_CHOICES.map((value) => (
              <Radio
                key={value}
                value={value}
                label={t(`cluster.cutOff.${value}.name`)}
                description={t(`cluster.cutOff.${value}.does`)}
              />
            ))}
          </Stack>
        </Radio.Group>
      )}
      <Textarea
        label={t('reason.label')}
        description={t('reason.help')}
        {...form.parsed('reason', toSingleLine)}
        {...INPUTS.cluster.token.reason}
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
