/** The SMS provider and its limits, a test message, and the stored mobile numbers. */

import { Button, PasswordInput, Textarea, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { SmsState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { TextField } from '#ui/components/fields.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { PolicyForm, PolicySection } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SchemaFields } from '#ui/components/schema-fields.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type Form, splitList } from '#ui/components/use-form.ts';
import { PhoneNumbersTable } from './phone-numbers.tsx';

const KINDS = ['none', 'get', 'form', 'json', 'mail'] as const;

/** The form keeps the fields of both kinds of provider, so that switching loses nothing. */
function toFormValues({ provider, defaultCountry, countries, ...rest }: SmsState['settings']) {
  const http = provider?.kind === 'http' ? provider : null;
  const mail = provider?.kind === 'mail' ? provider : null;
  const kind: (typeof KINDS)[number] = http?.request ?? (mail ? 'mail' : 'none');
  return {
    ...rest,
    kind,
    url: http?.url ?? '',
    body: http?.body ?? '',
    headers: http?.headers.join('\n') ?? '',
    user: http?.user ?? '',
    successText: http?.successText ?? '',
    to: mail?.to ?? '',
    from: mail?.from ?? '',
    subject: mail?.subject ?? '',
    secret: '',
    defaultCountry: defaultCountry ? `+${defaultCountry}` : '',
    countries: countries.map((code) => `+${code}`).join(', '),
  };
}
type Values = ReturnType<typeof toFormValues>;

function toProvider({ kind, url, body, headers, user, successText, to, from, subject }: Values) {
  if (kind === 'none') return null;
  if (kind === 'mail') return { kind, to: to.trim(), from: from.trim(), subject };
  return {
    kind: 'http' as const,
    request: kind,
    url: url.trim(),
    body: kind === 'get' ? '' : body.trim(),
    headers: headers
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean),
    user: user.trim() || null,
    successText: successText || null,
  };
}

const parseCountryCode = (text: string): string => text.trim().replace(/^(?:\+|00)/, '');

function save(values: Values, reason: string): Promise<unknown> {
  const { directoryAttribute, perDay, perNumberPerHour } = values;
  const settings = {
    provider: toProvider(values),
    defaultCountry: parseCountryCode(values.defaultCountry) || null,
    countries: splitList(values.countries).map(parseCountryCode),
    directoryAttribute,
    perDay,
    perNumberPerHour,
  };
  return api.sms.set.mutate({ settings, secret: values.secret || undefined, reason });
}

export function SmsTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.sms.settings.queryOptions());
  /** Remounts the form after a save, which clears the secret even if nothing else has changed. */
  const [saveCount, setSaveCount] = useState(0);
  return (
    <>
      <QueryResult query={query}>
        {({ settings, hasSecret }) => (
          <>
            <PolicyForm
              key={JSON.stringify([settings, saveCount])}
              policy={toFormValues(settings)}
              readOnly={!can('sms.set')}
              needsReason
              action={t('sms.save')}
              explanation={t('sms.saveText')}
              successMessage={t('sms.saved')}
              invalidates={[trpc.sms.settings]}
              onSave={(values, reason) => save(values, reason).then(() => setSaveCount(saveCount + 1))}
            >
              {(form) => (
                <>
                  <ProviderFields form={form} hasSecret={hasSecret} />
                  {form.values.kind !== 'none' && <LimitFields form={form} />}
                </>
              )}
            </PolicyForm>
            {settings.provider && can('sms.test') && <TestSms />}
          </>
        )}
      </QueryResult>
      {can('sms.numbers') && <PhoneNumbersTable />}
    </>
  );
}

/** The names of the values that hold free text. */
type TextName = { [Name in keyof Values]: string extends Values[Name] ? Name : never }[keyof Values];

interface SmsTextFieldProps {
  readonly form: Form<Values>;
  readonly name: TextName;
  readonly example?: string;
  readonly multiline?: boolean;
}

function SmsTextField({ form, name, example, multiline }: SmsTextFieldProps) {
  const { t } = useTranslation();
  const props = {
    label: t(`sms.field.${name}`),
    description: t(`sms.help.${name}`),
    placeholder: example,
    ...form.field(name),
  };
  return multiline ? <Textarea {...props} autosize /> : <TextInput {...props} autoComplete="off" />;
}

const BODY_EXAMPLES = { form: 'To={number}&Body={text}', json: '{"to": "{number}", "text": "{text}"}' };

function ProviderFields({ form, hasSecret }: { form: Form<Values>; hasSecret: boolean }) {
  const { t } = useTranslation();
  const { kind } = form.values;
  return (
    <PolicySection title={t('sms.provider')}>
      <SelectField
        label={t('sms.field.kind')}
        description={t('sms.help.kind')}
        data={KINDS.map((value) => ({ value, label: t(`sms.kind.${value}`) }))}
        {...form.field('kind')}
      />
      {kind === 'mail' && (
        <>
          <SmsTextField form={form} name="to" example="{digits}@sms.example.net" />
          <SmsTextField form={form} name="from" example="sms@example.org" />
          <SmsTextField form={form} name="subject" />
        </>
      )}
      {kind !== 'mail' && kind !== 'none' && (
        <>
          <SmsTextField
            form={form}
            name="url"
            example="https://sms.example.net/send?to={number}&text={text}"
          />
          {kind !== 'get' && <SmsTextField form={form} name="body" example={BODY_EXAMPLES[kind]} multiline />}
          <SmsTextField form={form} name="headers" example="Authorization: Bearer {secret}" multiline />
          <SmsTextField form={form} name="successText" />
          <SmsTextField form={form} name="user" />
        </>
      )}
      {kind !== 'none' && (
        <PasswordInput
          label={t('sms.field.secret')}
          description={t(hasSecret ? 'sms.help.keptSecret' : 'sms.help.secret')}
          autoComplete="new-password"
          {...form.field('secret')}
        />
      )}
    </PolicySection>
  );
}

function LimitFields({ form }: { form: Form<Values> }) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('sms.limits')}>
      <SmsTextField form={form} name="countries" example="+41, +49" />
      <SmsTextField form={form} name="defaultCountry" example="+41" />
      <SchemaFields
        form={form}
        inputs={INPUTS.sms.set.settings}
        topic="sms.field"
        description={t('sms.help.limit')}
        names={['perNumberPerHour', 'perDay']}
      />
      <SmsTextField form={form} name="directoryAttribute" />
    </PolicySection>
  );
}

function TestSms() {
  const { t } = useTranslation();
  const [number, setNumber] = useState('');
  const test = useAction(() => api.sms.test.mutate({ number }));
  const outcome = test.data?.outcome;
  return (
    <Card title={t('sms.test.title')}>
      <InlineForm
        onSubmit={(event) => {
          event.preventDefault();
          test.mutate();
        }}
      >
        <TextField type="tel" label={t('sms.number')} value={number} onChange={setNumber} required />
        <Button type="submit" variant="default" loading={test.isPending}>
          {t('sms.test.send')}
        </Button>
      </InlineForm>
      <ErrorNotice error={test.error} />
      {test.data && (
        <Notice tone={outcome === 'accepted' || outcome === 'queued' ? 'good' : 'bad'}>
          {t(`sms.test.${outcome}`, { why: 'why' in test.data ? test.data.why : '' })}
        </Notice>
      )}
    </Card>
  );
}
