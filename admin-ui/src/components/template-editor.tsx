/** Templates of texts, one for each mail domain: chosen here, edited in the form beside it. */
import { NativeSelect } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../api/client.ts';
import type { MailLanguage } from '../api/types.ts';
import { Surface } from './layout.tsx';
import { QueryResult } from './query-result.tsx';

const ALL = '*';

interface TemplateEditorProps<Template> {
  readonly title: string;
  readonly queryKey: readonly string[];
  load(): Promise<readonly { readonly domain: string; readonly template: Template }[]>;
  /** `own` is null where a domain has none, `language` where it is not known what its people read. */
  form(domain: string, own: Template | null, language: MailLanguage | null): ReactNode;
}

export function TemplateEditor<Template>({ title, queryKey, load, form }: TemplateEditorProps<Template>) {
  const { t } = useTranslation();
  const [domain, setDomain] = useState(ALL);
  const query = useQuery({
    queryKey,
    queryFn: async () => {
      const [templates, domains] = await Promise.all([
        load(),
        // Not every role that sees templates sees the domains.
        api.people.domains.query().catch(() => []),
      ]);
      return { templates, domains };
    },
  });
  return (
    <QueryResult query={query}>
      {({ templates, domains }) => {
        const known = [...new Set([ALL, ...[...domains, ...templates].map((row) => row.domain)])];
        const own = templates.find((row) => row.domain === domain)?.template ?? null;
        const language = domains.find((row) => row.domain === domain)?.language ?? null;
        return (
          <Surface title={title}>
            <NativeSelect
              label={t('pdf.template.domain')}
              mb="md"
              value={domain}
              onChange={(event) => setDomain(event.currentTarget.value)}
              data={known.map((name) => ({
                value: name,
                label: name === ALL ? t('pdf.template.all') : name,
              }))}
            />
            <div key={`${domain} ${JSON.stringify(own)}`}>{form(domain, own, language)}</div>
          </Surface>
        );
      }}
    </QueryResult>
  );
}
