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
import { useForm } from '#ui/components/use-form.ts';
import { DomainSelect } from './domain-select.tsx';
import { OrderForecast } from './order-forecast.tsx';

type Protocol = IssuerRow['protocol'];
type Setting = 'product' | 'organisationId' | 'fingerprint' | 'caName' | 'challengeUrl';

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
  const form = useForm(
    {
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
      file: null as File | null,
      identity: null as File | null,
    },
    () => setTested(false),
  );
  const { values } = form;
  const { domain, protocol, password, file, identity } = values;
  const { settings, isVendor } = PROTOCOLS[protocol];
  const isAcme = protocol === 'acme';
  const url = values.url.trim();
  const hasUser = protocol === 'scep' ? values.challengeUrl.trim() !== '' : protocol !== 'digicert';
  const user = (hasUser && values.user.trim()) || null;
  const connection = { domain, group: values.group.trim() || undefined, protocol, url };
  const { orderFor, whilePending, autoRevoke } = values;
  const ordersPerMonth = values.ordersPerMonth === '' ? null : Number(values.ordersPerMonth);
  const policy = { orderFor, whilePending, autoRevoke, ordersPerMonth };
  const buildInput = async () => ({
    ...connection,
    user,
    ...Object.fromEntries(settings.map((setting) => [setting, values[setting].trim() || undefined])),
    contact: (isAcme && values.contact.trim()) || null,
    ...(protocol === 'est' && identity && { identity: await fileAsText(identity) }),
    ...(password !== '' && { password }),
    trust: file ? await fileAsText(file) : (row?.trust ?? null),
  });
  const test = useMutation({
    mutationFn: async () => api.issuers.test.mutate(await buildInput()),
    onSuccess: () => setTested(true),
  });
  const getChoices = (setting: Setting) =>
    test.data?.choices.filter((item) => item.setting === setting) ?? [];
  const problem = test.data?.problem;
  const getSecretLabel = (): string => {
    if (isVendor) return 'apiKey';
    if (isAcme) return 'macKey';
    return hasUser ? 'password' : 'challenge';
  };
  return (
    <ReasonDialog
      title={t('issuers.connect')}
      explanation={t(`issuers.about.${isVendor ? 'vendor' : (protocol as 'est' | 'acme' | 'scep')}`)}
      action={t('issuers.save')}
      blocked={url === ''}
      onClose={onClose}
      onConfirm={async (reason) => api.issuers.set.mutate({ ...(await buildInput()), ...policy, reason })}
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
        value={protocol}
        onChange={(value) => {
          const next = PROTOCOLS[value];
          form.setValues({ protocol: value, password: '', product: '' });
          if (next.isVendor || isVendor) form.setValues({ url: next.isVendor ? next.url : '' });
          if (next.isVendor && ordersPerMonth === null)
            form.setValues({ ordersPerMonth: DEFAULT_VENDOR_ORDERS_PER_MONTH });
          if (!row) form.setValues({ autoRevoke: next.settings.length > 0 });
          test.reset();
        }}
        data={Object.entries(PROTOCOLS).map(([value, { label }]) => ({ value, label }))}
      />
      <TextInput
        type="url"
        data-autofocus
        label={t(isAcme ? 'issuers.field.directory' : 'issuers.field.url')}
        placeholder={PROTOCOLS[protocol].url}
        {...form.field('url')}
        required
      />
      {protocol === 'scep' && <TextInput label={t('issuers.field.caName')} {...form.field('caName')} />}
      {protocol === 'scep' && (
        <TextInput type="url" label={t('issuers.field.challengeUrl')} {...form.field('challengeUrl')} />
      )}
      {hasUser && (
        <TextInput
          label={t(isAcme ? 'issuers.field.binding' : 'issuers.field.user')}
          {...form.field('user')}
          autoComplete="off"
        />
      )}
      {(user !== null || settings.length > 0) && (
        <PasswordInput
          label={t(`issuers.field.${getSecretLabel()}`)}
          description={row ? t('issuers.keepsSecret') : undefined}
          {...form.field('password')}
          autoComplete="new-password"
        />
      )}
      {isAcme && <TextInput type="email" label={t('issuers.field.contact')} {...form.field('contact')} />}
      {protocol === 'est' && (
        <FileInput
          label={t('issuers.field.identity')}
          description={row?.identityUntilMs ? t('issuers.keepsIdentity') : undefined}
          placeholder={t('timeStamps.choose')}
          accept=".pem"
          {...form.field('identity')}
          clearable
        />
      )}
      <FileInput
        label={t('issuers.field.trust')}
        description={t(row?.trust ? 'timeStamps.keepsTrusted' : 'issuers.trustHelp')}
        placeholder={t('timeStamps.choose')}
        accept=".pem,.crt,.cer"
        {...form.field('file')}
        clearable
      />
      {protocol === 'scep' && (
        <TextInput label={t('issuers.field.fingerprint')} {...form.field('fingerprint')} required />
      )}
      {settings.length > 0 && (
        <SecondaryButton loading={test.isPending} disabled={url === ''} onClick={() => test.mutate()}>
          {t('issuers.test.action')}
        </SecondaryButton>
      )}
      <ErrorNotice error={test.error} />
      {isTested && problem && <Notice tone="bad">{t('issuers.test.failed', { why: problem })}</Notice>}
      {isTested && problem === null && (
        <Notice tone="calm">{t(isVendor ? 'issuers.test.signedIn' : 'issuers.test.reached')}</Notice>
      )}
      {/* Not selectable: the fingerprint must come from the CA's operator, not from the network. */}
      {getChoices('fingerprint').map(({ id, name }) => (
        <LongText key={id}>{`${name}: ${id}`}</LongText>
      ))}
      {isVendor &&
        settings.map((setting) => {
          const label = t(`issuers.field.${setting}`);
          const data = getChoices(setting).map(({ id, name }) => ({ value: id, label: name }));
          if (data.length === 0) return <TextInput key={setting} label={label} {...form.field(setting)} />;
          const isListed = data.some(({ value }) => value === values[setting]);
          // Otherwise the first choice would appear selected.
          if (!isListed) data.unshift({ value: values[setting], label: values[setting] });
          return <SelectField key={setting} label={label} data={data} {...form.field(setting)} />;
        })}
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
      {url !== '' && <OrderForecast connection={{ ...connection, ...policy }} />}
    </ReasonDialog>
  );
}
