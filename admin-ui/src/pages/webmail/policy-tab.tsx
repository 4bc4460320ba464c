/** The policy for all mailboxes: the webmail URL, message retention, and limits on replies. */

import { NativeSelect, Switch, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import type { WebmailPolicy } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { NumberField } from '#ui/components/fields.tsx';
import { PolicyForm, PolicySection } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { Form } from '#ui/components/use-form.ts';
import { useWebmailPolicy } from './use-webmail.ts';

export function PolicyTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useWebmailPolicy();
  return (
    <QueryResult query={query}>
      {(current) => (
        <PolicyForm
          key={JSON.stringify(current)}
          policy={current}
          readOnly={!can('webmail.setPolicy')}
          action={t('webmail.policy.save')}
          explanation={t('webmail.policy.saveText')}
          saved={t('webmail.policy.saved')}
          invalidates={WEBMAIL_QUERIES}
          onSave={(policy, reason) => api.webmail.setPolicy.mutate({ policy, reason })}
        >
          {(form) => (
            <>
              <LocationFields form={form} />
              <MailboxFields form={form} />
              <ReplyFields form={form} />
            </>
          )}
        </PolicyForm>
      )}
    </QueryResult>
  );
}

interface FieldsProps {
  readonly form: Form<WebmailPolicy>;
}

function LocationFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('webmail.policy.place')}>
      <TextInput
        type="url"
        label={t('webmail.policy.url')}
        description={t('webmail.policy.urlHelp')}
        placeholder="https://mail.example.com/"
        {...form.parsed('url', (text) => text.trim() || null)}
      />
      <TextInput
        label={t('webmail.policy.look')}
        description={t('webmail.policy.lookHelp')}
        placeholder="example.com"
        {...form.parsed('look', (text) => text.trim().toLowerCase() || null)}
      />
    </PolicySection>
  );
}

type NumberName = 'keepDays' | 'announceEveryMinutes' | 'filesMax' | 'attachmentsMbMax';

interface PolicyNumberProps extends FieldsProps {
  readonly name: NumberName;
  readonly range: readonly [number, number];
  readonly help?: string;
}

function PolicyNumber({ form, name, range: [min, max], help }: PolicyNumberProps) {
  const { t } = useTranslation();
  return (
    <NumberField
      label={t(`webmail.policy.${name}`)}
      description={help}
      min={min}
      max={max}
      {...form.field(name)}
    />
  );
}

function MailboxFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('webmail.policy.mailbox')}>
      <PolicyNumber form={form} name="keepDays" range={[1, 3650]} help={t('webmail.policy.keepHelp')} />
      <PolicyNumber
        form={form}
        name="announceEveryMinutes"
        range={[0, 1440]}
        help={t('webmail.policy.announceHelp')}
      />
      <NativeSelect
        label={t('webmail.policy.secondFactor')}
        description={t('webmail.policy.secondFactorHelp')}
        {...form.field('secondFactor')}
        data={(['none', 'mail'] as const).map((value) => ({ value, label: t(`pdf.policyWord.${value}`) }))}
      />
      <TextInput
        label={t('webmail.policy.resetCommand')}
        description={t('webmail.policy.resetHelp', { command: form.values.resetCommand })}
        {...form.parsed('resetCommand', (text) => text.trim().toLowerCase())}
      />
      <Switch
        label={t('webmail.policy.shortPasswords')}
        description={t('webmail.policy.shortPasswordsHelp')}
        {...form.checkbox('shortPasswords')}
      />
      <Switch label={t('webmail.policy.readReceipts')} {...form.checkbox('readReceipts')} />
      <Switch
        label={t('webmail.policy.senderControl')}
        description={t('webmail.policy.senderControlHelp')}
        {...form.checkbox('senderControl')}
      />
    </PolicySection>
  );
}

function ReplyFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('webmail.policy.answers')}>
      <PolicyNumber form={form} name="filesMax" range={[1, 100]} />
      <PolicyNumber form={form} name="attachmentsMbMax" range={[1, 1000]} />
    </PolicySection>
  );
}
