/** How passwords are made and handed over, and what stands outside the encryption. */
import { Code } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { PolicyForm } from '../../components/policy-form.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Surface } from '../../components/surface.tsx';
import { BodyText } from '../../components/text.tsx';
import { PasswordFields, RegistrationFields, SendingFields } from './policy-fields.tsx';

const KEY = ['pdf', 'policy'];

export function PolicyTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: KEY, queryFn: () => api.pdf.policy.query() });
  return (
    <QueryResult query={query}>
      {({ policy: inForce, messengerKey }) => (
        <PolicyForm
          key={JSON.stringify(inForce)}
          policy={inForce}
          readOnly={!can('pdf.setPolicy')}
          action={t('pdf.policy.save')}
          explanation={t('pdf.policy.saveText')}
          saved={t('pdf.policySaved')}
          queryKey={KEY}
          onSave={(policy, reason) => api.pdf.setPolicy.mutate({ policy, reason })}
        >
          {(form) => (
            <>
              <Surface title={t('pdf.policy.passwords')}>
                <PasswordFields form={form} />
              </Surface>
              <Surface title={t('pdf.policy.registration')}>
                <RegistrationFields form={form} />
              </Surface>
              <Surface title={t('pdf.policy.sending')}>
                <SendingFields form={form} />
              </Surface>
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
