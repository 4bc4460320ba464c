/** Resolves the address or domain in the URL. */
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { ResolvedName } from '#ui/api/types.ts';
import { PageHeader } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { LookUpButton } from '../look-up-button.tsx';

interface NameResolverProps {
  readonly kind: 'address' | 'domain';
  readonly name: string;
  children(resolved: ResolvedName): ReactNode;
}

const kindOf = (name: string): NameResolverProps['kind'] => (name.includes('@') ? 'address' : 'domain');

export function NameResolver({ kind, name, children }: NameResolverProps) {
  const { t } = useTranslation();
  const query = useQuery(trpc.people.locate.queryOptions({ name }));
  if (query.data && kindOf(query.data.name) === kind) return children(query.data);
  return (
    <>
      {!query.isPending && <PageHeader title={name} actions={<LookUpButton kind={kind} />} />}
      <QueryResult query={query}>
        {() => <Notice tone="calm">{t(`person.malformed.${kind}`)}</Notice>}
      </QueryResult>
    </>
  );
}
