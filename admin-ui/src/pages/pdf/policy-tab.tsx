/**
 * The PDF mail policy: how passwords are generated and delivered, and what is left unencrypted. The messenger is an external
 * service, such as an SMS gateway, that delivers passwords to recipients.
 */
import { Code, NumberInput, Switch, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PdfPolicy } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { NumberField } from '#ui/components/fields.tsx';
import { PolicyForm, PolicySection } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SchemaFields } from '#ui/components/schema-fields.tsx';
import { BodyText } from '#ui/components/text.tsx';
import type { Form } from '#ui/components/use-form.ts';

const SCHEMA = { inputs: INPUTS.pdf.setPolicy.policy, topic: 'pdf.policy', choiceTopic: 'pdf.policyWord' };

export function PolicyTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.pdf.policy.queryOptions());
  return (
    <QueryResult query={query}>
      {({ policy: current, messengerKey }) => (
        <PolicyForm
          key={JSON.stringify(current)}
          policy={current}
          readOnly={!can('pdf.setPolicy')}
          action={t('pdf.policy.save')}
          explanation={t('pdf.policy.saveText')}
          successMessage={t('pdf.policySaved')}
          invalidates={[trpc.pdf.policy]}
          onSave={(policy, reason) => api.pdf.setPolicy.mutate({ policy, reason })}
        >
          {(form) => (
            <>
              <PasswordFields form={form} />
              <RegistrationFields form={form} />
              <PolicySection title={t('pdf.policy.sending')}>
                <SchemaFields {...SCHEMA} form={form} names={['encryption', 'subject', 'attachOriginal']} />
              </PolicySection>
              {form.values.delivery === 'messenger' && messengerKey !== '' && (
                <BodyText>
                  {t('pdf.policy.messengerKey')} <Code>{messengerKey}</Code>
                </BodyText>
              )}
            </>
          )}
        </PolicyForm>
      )}
    </QueryResult>
  );
}

interface FieldsProps {
  readonly form: Form<PdfPolicy>;
}

function PasswordFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('pdf.policy.passwords')}>
      <SchemaFields {...SCHEMA} form={form} names={['passwordPer', 'form', 'bits']} />
      <NumberInput
        label={t('pdf.policy.expiresAfterDays')}
        placeholder={t('pdf.policy.never')}
        {...SCHEMA.inputs.expiresAfterDays}
        value={form.values.expiresAfterDays ?? ''}
        onChange={(days) => form.setValues({ expiresAfterDays: days === '' ? null : Number(days) })}
      />
      <SchemaFields {...SCHEMA} form={form} names={['delivery']} />
      <UrlField form={form} name="messengerUrl" />
      <SchemaFields {...SCHEMA} form={form} names={['chosenCharactersMin']} />
      <Switch
        label={t('pdf.policy.senderMayState', { command: form.values.commands.password })}
        {...form.checkbox('senderMayState')}
      />
    </PolicySection>
  );
}

function RegistrationFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('pdf.policy.registration')}>
      <SchemaFields {...SCHEMA} form={form} names={['selfRegistration']} />
      <NumberField
        label={t('pdf.policy.registrationDays')}
        {...SCHEMA.inputs.registration.expiresAfterDays}
        {...form.field('registration.expiresAfterDays')}
      />
      <TextInput
        label={t('pdf.policy.remindAfterDays')}
        {...form.parsed('registration.remindAfterDays', (text) => text.match(/\d+/g)?.map(Number) ?? [])}
        value={form.values.registration.remindAfterDays.join(', ')}
      />
      <UrlField form={form} name="portalUrl" />
      <SchemaFields
        {...SCHEMA}
        form={form}
        names={['secondFactor', 'replyExpiresAfterDays', 'readOnline', 'singleSignIn']}
      />
    </PolicySection>
  );
}

function UrlField({ form, name }: FieldsProps & { readonly name: 'messengerUrl' | 'portalUrl' }) {
  const { t } = useTranslation();
  return (
    <TextInput
      type="url"
      label={t(`pdf.policy.${name}`)}
      placeholder="https://"
      {...form.parsed(name, (text) => text.trim() || null)}
    />
  );
}
