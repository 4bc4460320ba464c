/**
 * The PDF mail policy: how passwords are generated and delivered, and what is left unencrypted. The messenger is an external
 * service, such as an SMS gateway, that delivers passwords to recipients.
 */
import { Code, NativeSelect, NumberInput, Switch, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PdfPolicy } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { NumberField } from '#ui/components/fields.tsx';
import { PolicyForm, PolicySection } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import type { Form } from '#ui/components/use-form.ts';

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
          saved={t('pdf.policySaved')}
          invalidates={[trpc.pdf.policy]}
          onSave={(policy, reason) => api.pdf.setPolicy.mutate({ policy, reason })}
        >
          {(form) => (
            <>
              <PasswordFields form={form} />
              <RegistrationFields form={form} />
              <SendingFields form={form} />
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
      <Choice form={form} name="passwordPer" options={['pair', 'recipient']} />
      <Choice form={form} name="form" options={['digits', 'groups', 'words']} />
      <NumberField label={t('pdf.policy.bits')} min={80} max={256} {...form.field('bits')} />
      <NumberInput
        label={t('pdf.policy.expiresAfterDays')}
        placeholder={t('pdf.policy.never')}
        min={1}
        max={3650}
        value={form.values.expiresAfterDays ?? ''}
        onChange={(days) => form.setValues({ expiresAfterDays: days === '' ? null : Number(days) })}
      />
      <Choice form={form} name="delivery" options={['sender', 'sms', 'messenger']} />
      <Address form={form} name="messengerUrl" />
      <NumberField
        label={t('pdf.policy.chosenCharactersMin')}
        min={10}
        max={64}
        {...form.field('chosenCharactersMin')}
      />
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
      <Switch label={t('pdf.policy.selfRegistration')} {...form.checkbox('selfRegistration')} />
      <NumberField
        label={t('pdf.policy.registrationDays')}
        min={1}
        max={60}
        {...form.field('registration.expiresAfterDays')}
      />
      <TextInput
        label={t('pdf.policy.remindAfterDays')}
        {...form.parsed('registration.remindAfterDays', (text) => text.match(/\d+/g)?.map(Number) ?? [])}
        value={form.values.registration.remindAfterDays.join(', ')}
      />
      <Address form={form} name="portalUrl" />
      <Choice form={form} name="secondFactor" options={['none', 'mail']} />
      <NumberField
        label={t('pdf.policy.replyExpiresAfterDays')}
        min={1}
        max={3650}
        {...form.field('replyExpiresAfterDays')}
      />
      <Switch label={t('pdf.policy.readOnline')} {...form.checkbox('readOnline')} />
      <Switch
        label={t('pdf.policy.singleSignIn')}
        description={t('pdf.policy.singleSignInHelp')}
        {...form.checkbox('singleSignIn')}
      />
    </PolicySection>
  );
}

function SendingFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('pdf.policy.sending')}>
      <Choice form={form} name="encryption" options={['aes-256', 'aes-128']} />
      <Choice form={form} name="subject" options={['neutral', 'copied']} />
      <Switch label={t('pdf.policy.attachOriginal')} {...form.checkbox('attachOriginal')} />
    </PolicySection>
  );
}

type ChoiceName = 'passwordPer' | 'form' | 'delivery' | 'secondFactor' | 'encryption' | 'subject';

interface ChoiceProps extends FieldsProps {
  readonly name: ChoiceName;
  readonly options: readonly string[];
}

function Choice({ form, name, options }: ChoiceProps) {
  const { t } = useTranslation();
  return (
    <NativeSelect
      label={t(`pdf.policy.${name}`)}
      {...form.field(name)}
      data={options.map((option) => ({ value: option, label: t(`pdf.policyWord.${option}`) }))}
    />
  );
}

function Address({ form, name }: FieldsProps & { readonly name: 'messengerUrl' | 'portalUrl' }) {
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
