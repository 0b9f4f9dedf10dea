// Builds the page into the folder that is given, or into the resources of paddock-demo.
import { build } from 'esbuild';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = dirname(fileURLToPath(import.meta.url));
const out =
  process.argv[2] ?? join(here, '../src/main/resources/dev/paddock/cli/lab/web');
await mkdir(out, { recursive: true });
await build({
  absWorkingDir: here,
  entryPoints: { app: 'src/main.js' },
  outdir: out,
  bundle: true,
  minify: true,
  format: 'iife',
  target: 'es2020',
  charset: 'utf8',
  legalComments: 'none',
  logLevel: 'warning',
});
for (const name of ['index.html', 'icon.svg']) {
  await copyFile(join(here, 'src', name), join(out, name));
}
const licence = await readFile(join(here, 'node_modules/uplot/LICENSE'), 'utf8');
await writeFile(
  join(out, 'third-party.txt'),
  'The page holds uPlot 1.6.32, https://github.com/leeoniya/uPlot\n\n' + licence,
);
