/** The switch for built-in webmail, and the dialogs that turn it on and off. */

import { Checkbox, Switch } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { NumberField, TextField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ButtonLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { RestartNotice } from '#ui/pages/system/settings/settings-notices.tsx';
import { useSettings, useTrackSettingsChange } from '#ui/pages/system/settings/use-settings.ts';
import { useWebmailPolicy, useWebmailServers } from './use-webmail.ts';

type Status = Awaited<ReturnType<typeof api.webmail.builtIn.query>>;

const POLL_MS = 3_000; // The admin server restarts after a change.

export function BuiltInCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [isChanging, setIsChanging] = useState(false);
  const { data: status } = useQuery(
    trpc.webmail.builtIn.queryOptions(undefined, { refetchInterval: POLL_MS }),
  );
  if (!status) return null;
  const { state, address, port, behindTls, hasCertificate } = status;
  const canChange = can('webmail.enable');
  const close = (): void => setIsChanging(false);
  return (
    <Card title={t('webmail.builtIn.title')} align="flex-start">
      {canChange && <SettingsRestart />}
      <Switch
        label={t('webmail.builtIn.switch')}
        checked={state === 'on'}
        disabled={!canChange}
        onChange={() => setIsChanging(true)}
      />
      <BodyText>{t(`webmail.builtIn.state.${state}`, { address, port })}</BodyText>
      {state === 'on' && !hasCertificate && !behindTls && (
        <Notice tone="warn" title={t('webmail.builtIn.noCertificate.title')}>
          {t('webmail.builtIn.noCertificate.text')}
          {can('serverCertificates.list') && (
            <div>
              <ButtonLink mt="xs" variant="default" size="xs" to="/system/certificates">
                {t('webmail.builtIn.noCertificate.action')}
              </ButtonLink>
            </div>
          )}
        </Notice>
      )}
      {isChanging &&
        (state === 'on' ? (
          <DisableDialog onClose={close} />
        ) : (
          <EnableDialog status={status} onClose={close} />
        ))}
    </Card>
  );
}

/** Shows a restart in progress, or why the change was rolled back. */
function SettingsRestart() {
  const { data } = useSettings();
  const isRelevant = data?.isRestarting || data?.last?.entries.some(({ name }) => name === 'webmail');
  return data && isRelevant ? <RestartNotice state={data} /> : null;
}

function EnableDialog({ status, onClose }: { status: Status; onClose(): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const trackChange = useTrackSettingsChange();
  const policy = useWebmailPolicy().data;
  const form = useForm({ url: '', address: status.address, port: status.port, behindTls: status.behindTls });
  const needsUrl = policy?.url === null && can('webmail.setPolicy');

  async function enable(reason: string): Promise<void> {
    const { url, address, port, behindTls } = form.values;
    // The URL comes first, because the admin server restarts with the new settings.
    if (needsUrl && url.trim() !== '')
      await api.webmail.setPolicy.mutate({ policy: { ...policy, url: url.trim() }, reason });
    await trackChange(await api.webmail.enable.mutate({ address: address.trim(), port, behindTls, reason }));
  }

  return (
    <ReasonDialog
      needsReason={false}
      {...dialogTexts(t, 'webmail.builtIn.enable')}
      form={form}
      onClose={onClose}
      onConfirm={enable}
      invalidates={WEBMAIL_QUERIES}
    >
      {needsUrl && (
        <TextField
          label={t('webmail.policy.url')}
          description={t('webmail.policy.urlHelp')}
          placeholder="https://secure.example.org/"
          {...form.field('url')}
          data-autofocus
        />
      )}
      <TextField
        label={t('webmail.builtIn.address')}
        description={t('webmail.builtIn.addressHelp')}
        {...form.field('address')}
        required
      />
      <NumberField
        label={t('webmail.builtIn.port')}
        {...form.field('port')}
        {...INPUTS.webmail.enable.port}
      />
      <Checkbox label={t('webmail.builtIn.behindTls')} {...form.checkbox('behindTls')} />
    </ReasonDialog>
  );
}

function DisableDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const trackChange = useTrackSettingsChange();
  const [force, setForce] = useState(false);
  const servers = useWebmailServers().data ?? [];
  const hasNoOtherServer = servers.every(({ isBuiltIn }) => isBuiltIn);
  const hasMailboxes = servers.some(({ health }) => health?.counts?.mailboxes !== 0);
  return (
    <ReasonDialog
      {...dialogTexts(t, 'webmail.builtIn.disable')}
      dangerous
      onClose={onClose}
      onConfirm={(reason) => api.webmail.disable.mutate({ force, reason }).then(trackChange)}
      invalidates={WEBMAIL_QUERIES}
    >
      {hasNoOtherServer && hasMailboxes && <Notice tone="warn">{t('webmail.builtIn.onlyCopy')}</Notice>}
      {hasMailboxes && (
        <Checkbox
          label={t('webmail.builtIn.force')}
          checked={force}
          onChange={(event) => setForce(event.currentTarget.checked)}
        />
      )}
    </ReasonDialog>
  );
}
