/** The policy for all mailboxes: the webmail URL, message retention, and limits on replies. */

import { TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import type { WebmailPolicy } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { PolicyForm, PolicySection } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SchemaFields } from '#ui/components/schema-fields.tsx';
import type { Form } from '#ui/components/use-form.ts';
import { useWebmailPolicy } from './use-webmail.ts';

const SCHEMA = {
  inputs: INPUTS.webmail.setPolicy.policy,
  topic: 'webmail.policy',
  choiceTopic: 'pdf.policyWord',
};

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
          successMessage={t('webmail.policy.saved')}
          invalidates={WEBMAIL_QUERIES}
          onSave={(policy, reason) => api.webmail.setPolicy.mutate({ policy, reason })}
        >
          {(form) => (
            <>
              <LocationFields form={form} />
              <MailboxFields form={form} />
              <PolicySection title={t('webmail.policy.answers')}>
                <SchemaFields {...SCHEMA} form={form} names={['filesMax', 'attachmentsMbMax']} />
              </PolicySection>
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

function MailboxFields({ form }: FieldsProps) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('webmail.policy.mailbox')}>
      <SchemaFields {...SCHEMA} form={form} names={['keepDays', 'announceEveryMinutes', 'secondFactor']} />
      <TextInput
        label={t('webmail.policy.resetCommand')}
        description={t('webmail.policy.resetHelp', { command: form.values.resetCommand })}
        {...form.parsed('resetCommand', (text) => text.trim().toLowerCase())}
      />
      <SchemaFields {...SCHEMA} form={form} names={['shortPasswords', 'readReceipts', 'senderControl']} />
    </PolicySection>
  );
}
