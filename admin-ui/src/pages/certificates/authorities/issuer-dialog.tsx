/** Connects an external CA to a mail domain, or edits the connection. */

import { FileInput, NumberInput, PasswordInput, Switch, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { IssuerRow } from '#ui/api/types.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { fileAsText } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { LongText } from '#ui/components/text.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { DomainSelect } from './domain-select.tsx';
import { OrderForecast } from './order-forecast.tsx';

type Protocol = IssuerRow['protocol'];
type Setting = 'product' | 'organisationId' | 'fingerprint' | 'caName' | 'challengeUrl';
type TestResult = Awaited<ReturnType<typeof api.issuers.test.mutate>>;

/** `url` is the default for a vendor, and otherwise an example. */
const PROTOCOLS: Record<Protocol, { label: string; url: string; isVendor?: true; settings: Setting[] }> = {
  est: { label: 'EST', url: 'https://ca.example.com/.well-known/est', settings: [] },
  acme: { label: 'ACME', url: 'https://ca.example.com/directory', settings: [] },
  scep: {
    label: 'SCEP (AD CS, EJBCA)',
    url: 'https://ca.example.com/certsrv/mscep/mscep.dll',
    settings: ['fingerprint', 'caName', 'challengeUrl'],
  },
  swisssign: {
    label: 'SwissSign',
    url: 'https://api.ra.swisssign.ch',
    isVendor: true,
    settings: ['product'],
  },
  digicert: {
    label: 'DigiCert',
    url: 'https://www.digicert.com',
    isVendor: true,
    settings: ['product', 'organisationId'],
  },
};

const DEFAULT_VENDOR_ORDERS_PER_MONTH = 100;
const ORDER_FOR_CHOICES = INPUTS.issuers.set.orderFor;
const WHILE_PENDING_CHOICES = INPUTS.issuers.set.whilePending;

interface DialogProps {
  /** Null for a new issuer. */
  readonly row: IssuerRow | null;
  onClose(): void;
}

export function IssuerDialog({ row, onClose }: DialogProps) {
  const { t } = useTranslation();
  const [isTested, setTested] = useState(false);
  const form = useForm(toFormValues(row), () => setTested(false));
  const { values } = form;
  const { settings, isVendor } = PROTOCOLS[values.protocol];
  const hasUrl = values.url.trim() !== '';
  const test = useMutation({
    mutationFn: async () => api.issuers.test.mutate(await toConnection(values, row)),
    onSuccess: () => setTested(true),
  });
  const choices = test.data?.choices ?? [];
  const save = async (reason: string) =>
    api.issuers.set.mutate({ ...(await toConnection(values, row)), ...toOrderPolicy(values), reason });
  return (
    <ReasonDialog
      title={t('issuers.connect')}
      explanation={t(`issuers.about.${isVendor ? 'vendor' : (values.protocol as 'est' | 'acme' | 'scep')}`)}
      action={t('issuers.save')}
      blocked={!hasUrl}
      onClose={onClose}
      onConfirm={save}
      invalidates={[trpc.issuers]}
    >
      <DomainSelect {...form.field('domain')} disabled={row !== null} />
      <TextInput
        label={t('issuers.field.group')}
        description={t('issuers.groupHelp')}
        {...form.field('group')}
        disabled={row !== null}
      />
      <SelectField
        label={t('issuers.field.protocol')}
        value={values.protocol}
        onChange={(protocol) => {
          form.setValues(changesForProtocol(protocol, values, row));
          test.reset();
        }}
        data={Object.entries(PROTOCOLS).map(([value, { label }]) => ({ value, label }))}
      />
      <ServerFields form={form} />
      <CredentialFields form={form} row={row} />
      <TrustFields form={form} row={row} />
      {settings.length > 0 && (
        <SecondaryButton loading={test.isPending} disabled={!hasUrl} onClick={() => test.mutate()}>
          {t('issuers.test.action')}
        </SecondaryButton>
      )}
      <ErrorNotice error={test.error} />
      {isTested && test.data && <TestNotice protocol={values.protocol} problem={test.data.problem} />}
      {/* Not selectable: the fingerprint must come from the CA's operator, not from the network. */}
      {choices
        .filter(({ setting }) => setting === 'fingerprint')
        .map(({ id, name }) => (
          <LongText key={id}>{`${name}: ${id}`}</LongText>
        ))}
      {isVendor &&
        settings.map((setting) => (
          <VendorSettingField key={setting} form={form} setting={setting} choices={choices} />
        ))}
      <OrderPolicyFields form={form} />
      {hasUrl && <OrderForecast connection={{ ...toEndpoint(values), ...toOrderPolicy(values) }} />}
    </ReasonDialog>
  );
}

const toFormValues = (row: IssuerRow | null) => ({
  domain: row?.domain ?? '*',
  protocol: row?.protocol ?? ('est' as Protocol),
  contact: row?.contact ?? '',
  url: row?.url ?? '',
  user: row?.user ?? '',
  password: '',
  product: row?.product ?? '',
  organisationId: row?.organisationId ?? '',
  fingerprint: row?.fingerprint ?? '',
  caName: row?.caName ?? '',
  challengeUrl: row?.challengeUrl ?? '',
  group: row?.group ?? '',
  orderFor: (row?.orderFor ?? 'senders') as (typeof ORDER_FOR_CHOICES)[number],
  whilePending: row?.whilePending ?? 'internal-ca',
  ordersPerMonth: (row?.ordersPerMonth ?? '') as number | string,
  autoRevoke: row?.autoRevoke ?? false,
  trustFile: null as File | null,
  identityFile: null as File | null,
});

type Values = ReturnType<typeof toFormValues>;

/** Discards the values that belong to the previous protocol, and proposes the defaults of the new one. */
function changesForProtocol(protocol: Protocol, values: Values, row: IssuerRow | null): Partial<Values> {
  const { isVendor, url, settings } = PROTOCOLS[protocol];
  const changes: Partial<Values> = { protocol, password: '', product: '' };
  if (isVendor) changes.url = url;
  else if (PROTOCOLS[values.protocol].isVendor) changes.url = '';
  if (isVendor && values.ordersPerMonth === '') changes.ordersPerMonth = DEFAULT_VENDOR_ORDERS_PER_MONTH;
  if (row === null) changes.autoRevoke = settings.length > 0;
  return changes;
}

/** SCEP needs a user only to fetch the challenge. */
const acceptsUser = ({ protocol, challengeUrl }: Values): boolean =>
  protocol === 'scep' ? challengeUrl.trim() !== '' : protocol !== 'digicert';

const getUser = (values: Values): string | null => (acceptsUser(values) && values.user.trim()) || null;

const toEndpoint = ({ domain, group, protocol, url }: Values) => ({
  domain,
  group: group.trim() || undefined,
  protocol,
  url: url.trim(),
});

/** The endpoint with its credentials, its protocol's settings and its trusted certificates. */
async function toConnection(values: Values, row: IssuerRow | null) {
  const { protocol, contact, password, identityFile, trustFile } = values;
  const { settings } = PROTOCOLS[protocol];
  return {
    ...toEndpoint(values),
    user: getUser(values),
    ...Object.fromEntries(settings.map((setting) => [setting, values[setting].trim() || undefined])),
    contact: (protocol === 'acme' && contact.trim()) || null,
    ...(protocol === 'est' && identityFile && { identity: await fileAsText(identityFile) }),
    ...(password !== '' && { password }),
    trust: trustFile ? await fileAsText(trustFile) : (row?.trust ?? null),
  };
}

const toOrderPolicy = ({ orderFor, whilePending, autoRevoke, ordersPerMonth }: Values) => ({
  orderFor,
  whilePending,
  autoRevoke,
  ordersPerMonth: ordersPerMonth === '' ? null : Number(ordersPerMonth),
});

function ServerFields({ form }: { form: Form<Values> }) {
  const { t } = useTranslation();
  const { protocol } = form.values;
  return (
    <>
      <TextInput
        type="url"
        data-autofocus
        label={t(protocol === 'acme' ? 'issuers.field.directory' : 'issuers.field.url')}
        placeholder={PROTOCOLS[protocol].url}
        {...form.field('url')}
        required
      />
      {protocol === 'scep' && (
        <>
          <TextInput label={t('issuers.field.caName')} {...form.field('caName')} />
          <TextInput type="url" label={t('issuers.field.challengeUrl')} {...form.field('challengeUrl')} />
        </>
      )}
    </>
  );
}

/** What the protocol calls the secret in the password field. */
function getSecretKind(values: Values): 'apiKey' | 'macKey' | 'password' | 'challenge' {
  if (PROTOCOLS[values.protocol].isVendor) return 'apiKey';
  if (values.protocol === 'acme') return 'macKey';
  return acceptsUser(values) ? 'password' : 'challenge';
}

function CredentialFields({ form, row }: { form: Form<Values>; row: IssuerRow | null }) {
  const { t } = useTranslation();
  const { values } = form;
  const { protocol } = values;
  return (
    <>
      {acceptsUser(values) && (
        <TextInput
          label={t(protocol === 'acme' ? 'issuers.field.binding' : 'issuers.field.user')}
          {...form.field('user')}
          autoComplete="off"
        />
      )}
      {(getUser(values) !== null || PROTOCOLS[protocol].settings.length > 0) && (
        <PasswordInput
          label={t(`issuers.field.${getSecretKind(values)}`)}
          description={row ? t('issuers.keepsSecret') : undefined}
          {...form.field('password')}
          autoComplete="new-password"
        />
      )}
      {protocol === 'acme' && (
        <TextInput type="email" label={t('issuers.field.contact')} {...form.field('contact')} />
      )}
      {protocol === 'est' && (
        <FileInput
          label={t('issuers.field.identity')}
          description={row?.identityUntilMs ? t('issuers.keepsIdentity') : undefined}
          placeholder={t('timeStamps.choose')}
          accept=".pem"
          {...form.field('identityFile')}
          clearable
        />
      )}
    </>
  );
}

function TrustFields({ form, row }: { form: Form<Values>; row: IssuerRow | null }) {
  const { t } = useTranslation();
  return (
    <>
      <FileInput
        label={t('issuers.field.trust')}
        description={t(row?.trust ? 'timeStamps.keepsTrusted' : 'issuers.trustHelp')}
        placeholder={t('timeStamps.choose')}
        accept=".pem,.crt,.cer"
        {...form.field('trustFile')}
        clearable
      />
      {form.values.protocol === 'scep' && (
        <TextInput label={t('issuers.field.fingerprint')} {...form.field('fingerprint')} required />
      )}
    </>
  );
}

function TestNotice({ protocol, problem }: { protocol: Protocol; problem: TestResult['problem'] }) {
  const { t } = useTranslation();
  if (problem) return <Notice tone="bad">{t('issuers.test.failed', { why: problem })}</Notice>;
  if (problem !== null) return null;
  const { isVendor } = PROTOCOLS[protocol];
  return <Notice tone="calm">{t(isVendor ? 'issuers.test.signedIn' : 'issuers.test.reached')}</Notice>;
}

interface VendorSettingProps {
  readonly form: Form<Values>;
  readonly setting: Setting;
  /** The choices that the connection test found, for all settings. */
  readonly choices: TestResult['choices'];
}

/** A text field until the connection test has listed the possible values. */
function VendorSettingField({ form, setting, choices }: VendorSettingProps) {
  const { t } = useTranslation();
  const label = t(`issuers.field.${setting}`);
  const listed = choices
    .filter((choice) => choice.setting === setting)
    .map(({ id, name }) => ({ value: id, label: name }));
  if (listed.length === 0) return <TextInput label={label} {...form.field(setting)} />;
  const current = form.values[setting];
  const isListed = listed.some(({ value }) => value === current);
  // Without an entry for the current value, the first choice would appear selected.
  const data = isListed ? listed : [{ value: current, label: current }, ...listed];
  return <SelectField label={label} data={data} {...form.field(setting)} />;
}

function OrderPolicyFields({ form }: { form: Form<Values> }) {
  const { t } = useTranslation();
  return (
    <>
      <SelectField
        label={t('issuers.field.orderFor')}
        description={t('issuers.orderForHelp')}
        {...form.field('orderFor')}
        data={ORDER_FOR_CHOICES.map((value) => ({ value, label: t(`issuers.orderFor.${value}`) }))}
      />
      <NumberInput
        label={t('issuers.field.ordersPerMonth')}
        description={t('issuers.limitHelp')}
        {...INPUTS.issuers.set.ordersPerMonth}
        allowDecimal={false}
        {...form.field('ordersPerMonth')}
      />
      <SelectField
        label={t('issuers.field.whilePending')}
        {...form.field('whilePending')}
        data={WHILE_PENDING_CHOICES.map((value) => ({ value, label: t(`issuers.whilePending.${value}`) }))}
      />
      <Switch
        label={t('issuers.field.autoRevoke')}
        description={t('issuers.autoRevokeHelp')}
        {...form.checkbox('autoRevoke')}
      />
    </>
  );
}
