/** Lists, adds and removes the operator's own second factors, and renews the recovery codes. */

import { Button, Code, Group, Stack } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { actionProps, CopyTextButton, SecondaryButton, SubtleButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, Caption, Hint, RowTitle } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type AddFactorResult, AppDialog, PasskeyDialog } from './add-factor-dialogs.tsx';
import { supportsPasskeys } from './passkeys.ts';
import { ACCOUNT_QUERIES, useFactors } from './use-session.ts';

type Factors = NonNullable<ReturnType<typeof useFactors>['data']>;

/** `onSetUp` is called once a factor exists and its recovery codes have been seen. */
export function TwoFactorSettings({ onSetUp = () => {} }: { onSetUp?(): void }) {
  const { t } = useTranslation();
  return (
    <QueryResult query={useFactors()}>
      {(factors) => (
        <Surface title={t('factors.title')} flush>
          <FactorList factors={factors} onSetUp={onSetUp} />
        </Surface>
      )}
    </QueryResult>
  );
}

function FactorList({ factors, onSetUp }: { factors: Factors; onSetUp(): void }) {
  const { t } = useTranslation();
  const [codes, setCodes] = useState<readonly string[]>([]);
  const [isAddingPasskey, setAddingPasskey] = useState(false);
  const appEnrolment = useAction(() => api.session.beginApp.mutate({ host: location.hostname }));
  const onClose = (): void => {
    appEnrolment.reset();
    setAddingPasskey(false);
  };
  const refresh = () => invalidate(...ACCOUNT_QUERIES, trpc.session.current);
  const onAdded = async ({ recoveryCodes }: AddFactorResult): Promise<void> => {
    await refresh();
    onClose();
    setCodes(recoveryCodes);
    if (recoveryCodes.length === 0) onSetUp();
  };
  const onCodesSaved = (): void => {
    setCodes([]);
    onSetUp();
  };
  const { appSinceMs, passkeys, recoveryCodes: count } = factors;
  const formatSince = (atMs: number): string => t('factors.since', { day: formatDate(atMs) });
  const remove = (factor: string) => () => api.session.removeFactor.mutate({ factor }).then(refresh);
  const renew = () => api.session.renewRecoveryCodes.mutate().then(onAdded);
  return (
    <>
      {appSinceMs !== null && (
        <FactorItem
          name={t('factors.app')}
          details={formatSince(appSinceMs)}
          action="remove"
          onConfirm={remove('app')}
        />
      )}
      {passkeys.map(({ id, name, page, sinceMs }) => (
        <FactorItem
          key={id}
          name={name}
          details={`${t('factors.passkey')} · ${page} · ${formatSince(sinceMs)}`}
          action="remove"
          onConfirm={remove(id)}
        />
      ))}
      {(appSinceMs !== null || passkeys.length > 0) && (
        <FactorItem
          name={t('factors.recovery')}
          details={t('factors.left', { count })}
          action="renew"
          onConfirm={renew}
        />
      )}
      <Stack className="sg-row" gap="sm">
        <Hint>
          {t('factors.lead')} {!supportsPasskeys() && t('factors.noPasskeysHere')}
        </Hint>
        <ErrorNotice error={appEnrolment.error} />
        <Group gap="sm">
          {appSinceMs === null && (
            <SecondaryButton {...actionProps(appEnrolment)}>{t('factors.addApp')}</SecondaryButton>
          )}
          <SecondaryButton disabled={!supportsPasskeys()} onClick={() => setAddingPasskey(true)}>
            {t('factors.addPasskey')}
          </SecondaryButton>
        </Group>
      </Stack>
      {appEnrolment.data && <AppDialog enrolment={appEnrolment.data} onAdded={onAdded} onClose={onClose} />}
      {isAddingPasskey && (
        <PasskeyDialog existingIds={passkeys.map(({ id }) => id)} onAdded={onAdded} onClose={onClose} />
      )}
      {codes.length > 0 && <RecoveryCodes codes={codes} onClose={onCodesSaved} />}
    </>
  );
}

interface FactorItemProps {
  readonly name: string;
  readonly details: ReactNode;
  readonly action: 'remove' | 'renew';
  onConfirm(): Promise<unknown>;
}

function FactorItem({ name, details, action, onConfirm }: FactorItemProps) {
  const { t } = useTranslation();
  const [confirming, setConfirming] = useState(false);
  const mutation = useMutation({ mutationFn: onConfirm, onSuccess: () => setConfirming(false) });
  const title = `${name}: ${t(`factors.${action}`)}`;
  return (
    <Group className="sg-row" justify="space-between" gap="sm">
      <div className="sg-long">
        <RowTitle>{name}</RowTitle>
        <Caption>{details}</Caption>
      </div>
      <SubtleButton aria-label={title} onClick={() => setConfirming(true)}>
        {t(`factors.${action}`)}
      </SubtleButton>
      <Dialog opened={confirming} title={title} onClose={() => setConfirming(false)}>
        <Stack>
          <BodyText>{t(`factors.${action}Text`)}</BodyText>
          <ErrorNotice error={mutation.error} />
          <Button {...actionProps(mutation)}>{t(`factors.${action}`)}</Button>
        </Stack>
      </Dialog>
    </Group>
  );
}

function RecoveryCodes({ codes, onClose }: { codes: readonly string[]; onClose(): void }) {
  const { t } = useTranslation();
  return (
    <Dialog opened title={t('factors.recovery')} onClose={onClose}>
      <Stack>
        <Notice tone="warn">{t('factors.recoveryText')}</Notice>
        <Code block fz={{ base: 'xs', xs: 'md' }}>
          {codes.join('\n')}
        </Code>
        <Group justify="flex-end">
          <CopyTextButton text={codes.join('\n')} />
          <Button onClick={onClose}>{t('factors.kept')}</Button>
        </Group>
      </Stack>
    </Dialog>
  );
}
