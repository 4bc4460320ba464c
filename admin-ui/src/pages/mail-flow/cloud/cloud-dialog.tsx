/** The settings of a cloud mail server: provider, tenant and routing. */
import { Checkbox, PasswordInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { CLOUD_QUERIES } from '#ui/api/queries.ts';
import type { CloudServerRow, CloudSettings } from '#ui/api/types.ts';
import { RadioGroupField, TextField } from '#ui/components/fields.tsx';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { type Form, splitList, useForm } from '#ui/components/use-form.ts';

interface CloudDialogProps {
  /** Null for a new server. */
  readonly server: CloudServerRow | null;
  onClose(): void;
  onDone(name: string): void;
}

const DEFAULT_SETTINGS: CloudSettings = {
  kind: 'exchange-online',
  domains: [],
  tenantId: null,
  wayOut: 'internet', // The outbound route: direct, or through the tenant.
  host: '',
  relayHost: '',
  port: 25,
  addresses: null,
  user: null,
  setup: {
    mx: 'gateway',
    gatewayHost: null,
    meetingsPass: false, // Whether meeting requests bypass the gateway.
    noTnef: false,
    onlyFromGateway: false,
  },
};

type CloudValues = Omit<CloudSettings, 'domains'> & { name: string; domains: string; reason: string };

export function CloudDialog({ server, onClose, onDone }: CloudDialogProps) {
  const { t } = useTranslation();
  const current = server?.settings ?? DEFAULT_SETTINGS;
  const form = useForm<CloudValues>({
    ...current,
    name: server?.name ?? '',
    domains: current.domains.join(', '),
    reason: '',
  });
  const { name, reason, domains, ...draft } = form.values;
  const save = async (): Promise<void> => {
    const edited = { ...draft, domains: splitList(domains.toLowerCase()) };
    const { kind } = draft;
    const isExchange = kind === 'exchange-online';
    const hosts =
      draft.host === '' || draft.relayHost === ''
        ? await api.cloudGuide.usualHosts.query({ kind, domain: edited.domains[0] ?? '' })
        : {};
    const settings = { ...edited, ...hosts, tenantId: isExchange ? draft.tenantId : null };
    if (server) await api.cloud.change.mutate({ name, settings, reason });
    else await api.cloud.add.mutate({ name, settings });
  };
  return (
    <FormDialog
      form={form}
      title={t(server ? 'cloud.change' : 'cloud.add')}
      action={t(server ? 'cloud.save' : 'cloud.next')}
      onClose={onClose}
      onSubmit={save}
      invalidates={CLOUD_QUERIES}
      onDone={() => onDone(name)}
    >
      {server === null && <NewServerFields form={form} />}
      <TextInput
        label={t('cloud.domains')}
        description={t('cloud.domainsHelp')}
        placeholder="example.com, example.org"
        required
        {...form.field('domains')}
      />
      {draft.kind === 'exchange-online' && <TenantFields form={form} />}
      <RoutingFields form={form} />
      {server && (
        <TextInput
          label={t('reason.label')}
          description={t('reason.optional')}
          {...INPUTS.cloud.add.reason}
          {...form.field('reason')}
        />
      )}
    </FormDialog>
  );
}

/** The provider and the name, which cannot be changed later. */
function NewServerFields({ form }: { form: Form<CloudValues> }) {
  const { t } = useTranslation();
  return (
    <>
      <RadioGroupField
        label={t('cloud.which')}
        value={form.values.kind}
        onChange={(kind) => form.setValues({ kind, host: '', relayHost: '' })}
        choices={{
          'exchange-online': t('cloud.kind.exchange-online'),
          'google-workspace': t('cloud.kind.google-workspace'),
        }}
      />
      <TextInput
        label={t('cloud.name')}
        description={t('cloud.nameHelp')}
        required
        {...INPUTS.cloud.add.name}
        {...form.parsed('name', (text) => text.toLowerCase())}
      />
    </>
  );
}

/** The Exchange Online tenant. The relay host follows its host, unless the two differ. */
function TenantFields({ form }: { form: Form<CloudValues> }) {
  const { t } = useTranslation();
  const { values } = form;
  const setHost = (input: string): void => {
    const host = input.trim().toLowerCase();
    form.setValues(values.relayHost === values.host ? { host, relayHost: host } : { host });
  };
  return (
    <>
      <TextInput
        label={t('cloud.tenantId')}
        description={t('cloud.tenantIdHelp')}
        placeholder="a32d39e2-3702-4ff5-9628-31358774c091"
        {...form.parsed('tenantId', (text) => text.trim().toLowerCase() || null)}
        required
      />
      <TextField
        label={t('cloud.host')}
        description={t('cloud.hostHelp')}
        placeholder="example-com.mail.protection.outlook.com"
        value={values.host}
        required
        onChange={setHost}
      />
    </>
  );
}

function RoutingFields({ form }: { form: Form<CloudValues> }) {
  const { t } = useTranslation();
  const { setup, wayOut: outboundVia, user, kind } = form.values;
  const isExchange = kind === 'exchange-online';
  const updateUser = (change: Partial<NonNullable<CloudSettings['user']>>): void => {
    const next = { name: '', password: '', ...user, ...change };
    form.setValues({ user: next.name === '' && next.password === '' ? null : next });
  };
  return (
    <>
      <RadioGroupField
        label={t('cloud.mx')}
        {...form.field('setup.mx')}
        choices={{ gateway: t('cloud.mxGateway'), cloud: t('cloud.mxCloud') }}
      />
      <RadioGroupField
        label={t('cloud.wayOut')}
        {...form.field('wayOut')}
        choices={{ internet: t('cloud.wayInternet'), tenant: t('cloud.wayTenant') }}
      />
      {!isExchange && outboundVia === 'tenant' && (
        <>
          <TextField
            label={t('cloud.user')}
            description={t('cloud.userHelp')}
            autoComplete="off"
            value={user?.name ?? ''}
            onChange={(input) => updateUser({ name: input })}
          />
          <PasswordInput
            label={t('cloud.password')}
            autoComplete="new-password"
            value={user?.password ?? ''}
            onChange={(event) => updateUser({ password: event.currentTarget.value })}
          />
        </>
      )}
      <TextInput
        label={t('cloud.gatewayHost')}
        description={t('cloud.gatewayHostHelp')}
        placeholder="gateway.example.com"
        {...form.parsed('setup.gatewayHost', (text) => text.trim().toLowerCase() || null)}
      />
      {setup.mx === 'gateway' && (
        <Checkbox label={t('cloud.onlyFromGateway')} {...form.checkbox('setup.onlyFromGateway')} />
      )}
      {isExchange && (
        <>
          <Checkbox label={t('cloud.meetingsPass')} {...form.checkbox('setup.meetingsPass')} />
          <Checkbox label={t('cloud.noTnef')} {...form.checkbox('setup.noTnef')} />
        </>
      )}
    </>
  );
}
