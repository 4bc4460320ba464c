/** In which words the gateway writes to people, for each mail domain. */
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { MailLanguage, NoticeKind } from '../../../api/types.ts';
import { QueryResult } from '../../../components/query-result.tsx';
import { TemplateEditor } from '../../../components/template-choice.tsx';
import { NoticeForm } from './notice-form.tsx';

export function NoticesTab() {
  const { t, i18n } = useTranslation();
  // Kept here: the form begins anew with each text that is saved.
  const [kind, setKind] = useState<NoticeKind>('acknowledge');
  const [chosen, setChosen] = useState<{ domain: string; language: MailLanguage } | null>(null);
  const words = useQuery({
    queryKey: ['notices', 'words'],
    queryFn: async () => (await api.notices.templates.query()).words,
  });
  return (
    <QueryResult query={words}>
      {(known) => (
        <TemplateEditor
          title={t('notices.title')}
          queryKey={['notices', 'templates']}
          load={async () => (await api.notices.templates.query()).templates}
          form={(domain, own, read) => (
            <NoticeForm
              {...{ domain, own, words: known, kind, setKind }}
              language={chosen?.domain === domain ? chosen.language : (read ?? languageOf(i18n.language))}
              setLanguage={(language) => setChosen({ domain, language })}
            />
          )}
        />
      )}
    </QueryResult>
  );
}

const languageOf = (code: string): MailLanguage => (code === 'de' || code === 'nl' ? code : 'en');
