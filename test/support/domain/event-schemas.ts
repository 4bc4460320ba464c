/** Every form of event (kind and schema) that the deciders in domain/ write. */
import { globSync } from 'node:fs';
import { pathToFileURL } from 'node:url';

export async function listEventSchemas(): Promise<{ kind: string; schema: number }[]> {
  const forms: { kind: string; schema: number }[] = [];
  for (const file of globSync('domain/**/*.ts')) {
    const exported: object = await import(pathToFileURL(file).href);
    for (const value of Object.values(exported) as { schemas?: Record<string, number> }[]) {
      if (typeof value !== 'object' || value === null) continue;
      for (const [kind, schema] of Object.entries(value.schemas ?? {})) forms.push({ kind, schema });
    }
  }
  return forms;
}
