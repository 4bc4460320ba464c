/** What holds for all mailboxes: where partners find them, how long mails stay, what partners may send. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { PolicyForm } from '../../components/policy-form.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Surface } from '../../components/surface.tsx';
import { MailboxFields, PlaceFields, ReplyFields } from './policy-fields.tsx';
import { useWebmailPolicy, WEBMAIL_KEY } from './use-webmail.ts';

export function PolicyTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useWebmailPolicy();
  return (
    <QueryResult query={query}>
      {(inForce) => (
        <PolicyForm
          key={JSON.stringify(inForce)}
          policy={inForce}
          readOnly={!can('webmail.setPolicy')}
          action={t('webmail.policy.save')}
          explanation={t('webmail.policy.saveText')}
          saved={t('webmail.policy.saved')}
          queryKey={WEBMAIL_KEY}
          onSave={(policy, reason) => api.webmail.setPolicy.mutate({ policy, reason })}
        >
          {(form) => (
            <>
              <Surface title={t('webmail.policy.place')}>
                <PlaceFields form={form} />
              </Surface>
              <Surface title={t('webmail.policy.mailbox')}>
                <MailboxFields form={form} />
              </Surface>
              <Surface title={t('webmail.policy.answers')}>
                <ReplyFields form={form} />
              </Surface>
            </>
          )}
        </PolicyForm>
      )}
    </QueryResult>
  );
}
