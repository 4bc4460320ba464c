/** Start of the page: languages, colours, data, routes. */
import './app/components.css';
import './app/app.css';
import './app/focus.css';
import { QueryClientProvider } from '@tanstack/react-query';
import { RouterProvider } from '@tanstack/react-router';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { queryClient } from './api/query-client.ts';
import { router } from './app/router.tsx';
import { Themed } from './app/themed.tsx';
import { startLanguages } from './i18n/setup.ts';
import { keepFocus } from './parts/focus.ts';
import { ToastProvider } from './parts/toast.tsx';

await startLanguages();
keepFocus();

createRoot(document.getElementById('root') as HTMLElement).render(
  <StrictMode>
    <Themed>
      <QueryClientProvider client={queryClient}>
        <ToastProvider>
          <RouterProvider router={router} />
        </ToastProvider>
      </QueryClientProvider>
    </Themed>
  </StrictMode>,
);
