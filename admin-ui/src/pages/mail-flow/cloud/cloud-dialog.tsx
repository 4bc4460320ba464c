/** What the gateway has to know of a mail server in a cloud: which one, whose, and which way mail takes. */
import { Button, Checkbox, Group, PasswordInput, Stack, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { invalidate } from '../../../api/query-client.ts';
import type { CloudServerRow, CloudSettings } from '../../../api/types.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { RadioChoice } from '../../../components/radio-choice.tsx';
import { CLOUD_KEY } from './use-cloud.ts';

interface CloudDialogProps {
  /** Null: a new one. */
  readonly server: CloudServerRow | null;
  onClose(): void;
  onDone(name: string): void;
}

const NEW: CloudSettings = {
  kind: 'exchange-online',
  domains: [],
  tenantId: null,
  wayOut: 'internet',
  host: '',
  relayHost: '',
  port: 25,
  addresses: null,
  user: null,
  setup: {
    mx: 'gateway',
    gatewayHost: null,
    meetingsPass: false,
    noTnef: false,
    onlyFromGateway: false,
  },
};

const listOf = (text: string): string[] =>
  text
    .toLowerCase()
    .split(/[\s,;]+/)
    .filter(Boolean);

export function CloudDialog({ server, onClose, onDone }: CloudDialogProps) {
  const { t } = useTranslation();
  const [name, setName] = useState(server?.name ?? '');
  const [draft, setDraft] = useState<CloudSettings>(server?.settings ?? NEW);
  const [domains, setDomains] = useState(draft.domains.join(', '));
  const [reason, setReason] = useState('');
  const put = (change: Partial<CloudSettings>): void => setDraft({ ...draft, ...change });
  const save = useMutation({
    async mutationFn() {
      const wanted = { ...draft, domains: listOf(domains) };
      const { kind } = draft;
      const isExchange = kind === 'exchange-online';
      const hosts =
        draft.host === '' || draft.relayHost === ''
          ? await api.cloudGuide.usualHosts.query({ kind, domain: wanted.domains[0] ?? '' })
          : {};
      const settings = { ...wanted, ...hosts, tenantId: isExchange ? draft.tenantId : null };
      if (server) await api.cloud.change.mutate({ name, settings, reason });
      else await api.cloud.add.mutate({ name, settings });
      await invalidate(CLOUD_KEY);
    },
    onSuccess() {
      onClose();
      onDone(name);
    },
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    save.mutate();
  };
  return (
    <Dialog opened onClose={onClose} title={t(server ? 'cloud.change' : 'cloud.add')}>
      <form onSubmit={submit}>
        <Stack>
          {server === null && (
            <>
              <RadioChoice
                label={t('cloud.which')}
                value={draft.kind}
                onChange={(kind) => put({ kind, host: '', relayHost: '' })}
                choices={{
                  'exchange-online': t('cloud.kind.exchange-online'),
                  'google-workspace': t('cloud.kind.google-workspace'),
                }}
              />
              <TextInput
                label={t('cloud.name')}
                description={t('cloud.nameHelp')}
                value={name}
                required
                maxLength={40}
                pattern="[a-z0-9][a-z0-9\-]*"
                onChange={(event) => setName(event.currentTarget.value.toLowerCase())}
              />
            </>
          )}
          <TextInput
            label={t('cloud.domains')}
            description={t('cloud.domainsHelp')}
            placeholder="example.com, example.org"
            value={domains}
            required
            onChange={(event) => setDomains(event.currentTarget.value)}
          />
          {draft.kind === 'exchange-online' && (
            <TextInput
              label={t('cloud.tenantId')}
              description={t('cloud.tenantIdHelp')}
              placeholder="a32d39e2-3702-4ff5-9628-31358774c091"
              value={draft.tenantId ?? ''}
              required
              onChange={(event) => put({ tenantId: event.currentTarget.value.trim().toLowerCase() || null })}
            />
          )}
          {draft.kind === 'exchange-online' && (
            <TextInput
              label={t('cloud.host')}
              description={t('cloud.hostHelp')}
              placeholder="example-com.mail.protection.outlook.com"
              value={draft.host}
              required
              onChange={(event) => {
                const host = event.currentTarget.value.trim().toLowerCase();
                put({ host, ...(draft.relayHost === draft.host && { relayHost: host }) });
              }}
            />
          )}
          <WayFields draft={draft} put={put} />
          {server && (
            <TextInput
              label={t('reason.label')}
              description={t('reason.help')}
              value={reason}
              required
              minLength={3}
              maxLength={500}
              onChange={(event) => setReason(event.currentTarget.value)}
            />
          )}
          <ErrorNotice error={save.error} />
          <Group justify="flex-end">
            <Button variant="default" onClick={onClose}>
              {t('cancel')}
            </Button>
            <Button type="submit" loading={save.isPending}>
              {t(server ? 'cloud.save' : 'cloud.next')}
            </Button>
          </Group>
        </Stack>
      </form>
    </Dialog>
  );
}

interface WayFieldsProps {
  readonly draft: CloudSettings;
  put(change: Partial<CloudSettings>): void;
}

function WayFields({ draft, put }: WayFieldsProps) {
  const { t } = useTranslation();
  const { setup, wayOut, user, kind } = draft;
  const putSetup = (change: Partial<CloudSettings['setup']>): void => put({ setup: { ...setup, ...change } });
  const isExchange = kind === 'exchange-online';
  const putUser = (change: Partial<NonNullable<CloudSettings['user']>>): void => {
    const next = { name: '', password: '', ...user, ...change };
    put({ user: next.name === '' && next.password === '' ? null : next });
  };
  return (
    <>
      <RadioChoice
        label={t('cloud.mx')}
        value={setup.mx}
        onChange={(mx) => putSetup({ mx })}
        choices={{ gateway: t('cloud.mxGateway'), cloud: t('cloud.mxCloud') }}
      />
      <RadioChoice
        label={t('cloud.wayOut')}
        value={wayOut}
        onChange={(way) => put({ wayOut: way })}
        choices={{ internet: t('cloud.wayInternet'), tenant: t('cloud.wayTenant') }}
      />
      {!isExchange && wayOut === 'tenant' && (
        <>
          <TextInput
            label={t('cloud.user')}
            description={t('cloud.userHelp')}
            autoComplete="off"
            value={user?.name ?? ''}
            onChange={(event) => putUser({ name: event.currentTarget.value })}
          />
          <PasswordInput
            label={t('cloud.password')}
            autoComplete="new-password"
            value={user?.password ?? ''}
            onChange={(event) => putUser({ password: event.currentTarget.value })}
          />
        </>
      )}
      <TextInput
        label={t('cloud.gatewayHost')}
        description={t('cloud.gatewayHostHelp')}
        placeholder="gateway.example.com"
        value={setup.gatewayHost ?? ''}
        onChange={(event) =>
          putSetup({ gatewayHost: event.currentTarget.value.trim().toLowerCase() || null })
        }
      />
      {setup.mx === 'gateway' && (
        <Checkbox
          label={t('cloud.onlyFromGateway')}
          checked={setup.onlyFromGateway}
          onChange={(event) => putSetup({ onlyFromGateway: event.currentTarget.checked })}
        />
      )}
      {isExchange && (
        <>
          <Checkbox
            label={t('cloud.meetingsPass')}
            checked={setup.meetingsPass}
            onChange={(event) => putSetup({ meetingsPass: event.currentTarget.checked })}
          />
          <Checkbox
            label={t('cloud.noTnef')}
            checked={setup.noTnef}
            onChange={(event) => putSetup({ noTnef: event.currentTarget.checked })}
          />
        </>
      )}
    </>
  );
}
