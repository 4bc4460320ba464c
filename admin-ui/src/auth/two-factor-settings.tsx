/** Lists, adds and removes the operator's own second factors, and renews the recovery codes. */
import { Button, Center, Code, Group, Stack, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { actionProps, CopyTextButton, SecondaryButton, SubtleButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { BodyText, Caption, Hint, RowTitle } from '#ui/components/text.tsx';
import { toastError } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { createPasskey, supportsPasskeys } from './passkeys.ts';
import { ACCOUNT_QUERIES, useFactors, useSession, useSignOut } from './use-session.ts';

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

const QR_PX = 200;

interface AddFactorResult {
  readonly recoveryCodes: readonly string[];
}

interface AddFactorCallbacks {
  onAdded(added: AddFactorResult): unknown;
  onClose(): void;
}

interface AddDialogProps extends AddFactorCallbacks {
  readonly title: string;
  readonly label: string;
  readonly maxLength: number;
  readonly children: ReactNode;
  add(value: string): Promise<AddFactorResult>;
}

function AddDialog({ title, label, maxLength, children, add, onAdded, onClose }: AddDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ value: '' });
  const addFactor = useMutation({ mutationFn: () => add(form.values.value), onSuccess: onAdded });
  return (
    <Dialog opened title={title} onClose={onClose}>
      <StackForm onSubmit={form.onSubmit(() => addFactor.mutate())}>
        {children}
        <TextInput
          label={label}
          {...form.field('value')}
          autoComplete="off"
          maxLength={maxLength}
          required
          data-autofocus
        />
        <ErrorNotice error={addFactor.error} />
        <Button type="submit" loading={addFactor.isPending}>
          {t('factors.setUp')}
        </Button>
      </StackForm>
    </Dialog>
  );
}

type AppEnrolment = Awaited<ReturnType<typeof api.session.beginApp.mutate>>;

/** Sets up an authenticator app. */
function AppDialog({ enrolment, ...props }: AddFactorCallbacks & { enrolment: AppEnrolment }) {
  const { t } = useTranslation();
  const add = (code: string) => api.session.addApp.mutate({ ticket: enrolment.ticket, code });
  return (
    <AddDialog
      title={t('factors.addApp')}
      label={t('factors.firstCode')}
      {...INPUTS.session.addApp.code}
      add={add}
      {...props}
    >
      <BodyText>{t('factors.scan')}</BodyText>
      <img src={enrolment.picture} alt={t('factors.picture')} width={QR_PX} height={QR_PX} />
      <RevealedSecret secret={enrolment.secret} />
    </AddDialog>
  );
}

function PasskeyDialog({ existingIds, ...props }: AddFactorCallbacks & { existingIds: readonly string[] }) {
  const { t } = useTranslation();
  const operator = useSession().name;
  const add = async (name: string) =>
    api.session.addPasskey.mutate({
      ...(await createPasskey(operator, existingIds)),
      name,
      page: location.origin,
    });
  return (
    <AddDialog
      title={t('factors.addPasskey')}
      label={t('factors.passkeyName')}
      {...INPUTS.session.addPasskey.name}
      add={add}
      {...props}
    >
      <BodyText>{t('factors.passkeyText', { page: location.origin })}</BodyText>
    </AddDialog>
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

/** Shown before any other page if two-factor authentication is required and the operator has not set it up. */
export default function TwoFactorSetupPage({ onSetUp }: { onSetUp(): void }) {
  const { t } = useTranslation();
  const signOut = useSignOut();
  return (
    <Center mih="100vh" p="md" component="main">
      <Stack w="100%" maw={560}>
        <PageHeader title={t('factors.demanded')} lead={t('factors.demandedLead')} />
        <TwoFactorSettings onSetUp={onSetUp} />
        <Button variant="subtle" onClick={() => signOut().catch(toastError)}>
          {t('signOut')}
        </Button>
      </Stack>
    </Center>
  );
}
