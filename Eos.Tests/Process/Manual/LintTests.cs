using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Runs the gate's linters on a checkout with one new script.</summary>
public sealed class LintTests : IDisposable
{
    private const string Pages = "Eos.Hosting/Http/Console/Pages";

    private readonly TemporaryFolder _checkout = new();

    public void Dispose() => _checkout.Dispose();

    [Theory]
    [InlineData("tools/new.sh", "#!/bin/sh\nrm $1\n", "SC2086")]
    [InlineData("tools/new", "#!/usr/bin/env bash\nrm $1\n", "SC2086")]
    [InlineData("tools/new.py", "print(missing)\n", "F821")]
    [InlineData("tools/new.js", "debugger;\n", "no-debugger")]
    [InlineData($"{Pages}/new.js", "export const size = 'text'.size;\n", "TS2339")]
    public async Task A_new_script_with_an_error_fails_the_lint(string path, string text, string rule)
    {
        Write(path, text);

        var outcome = await LintAsync();

        Assert.Equal(1, outcome.Code);
        Assert.Contains(rule, outcome.Output + outcome.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_exempt_script_is_not_checked_even_if_a_new_one_imports_it()
    {
        Write("deploy/package", "#!/bin/sh\nrm $1\n");
        Write($"{Pages}/dom.js", "export const size = (text) => text.length;\n");
        Write($"{Pages}/new.js", "import { size } from './dom.js';\nexport const four = size('text');\n");

        var outcome = await LintAsync();

        Assert.True(outcome.Code == 0, $"{outcome}");
        Assert.Contains("0 shell, 0 Python and 1 JavaScript", outcome.Output, StringComparison.Ordinal);
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_checkout.Of(path))!);
        File.WriteAllText(_checkout.Of(path), text);
    }

    private async Task<Outcome> LintAsync()
    {
        Assert.Equal(0, (await Child.RunAsync("git", ["init", "-q", _checkout.Path])).Code);
        return await Child.RunAsync(RepositoryFile.Path(".ci/lint"), [_checkout.Path]);
    }
}
