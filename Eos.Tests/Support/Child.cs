using System.Diagnostics;
using System.Text;

namespace Eos.Tests.Support;

/// <summary>The exit code and output of a process.</summary>
internal sealed record Outcome(int Code, string Output, string Error)
{
    /// <summary>Asserts that the process exited with the given code and printed the given text.</summary>
    public Outcome MustBe(Kernel.Errno code, string text)
    {
        Assert.True(Code == (int)code && (Output + Error).Contains(text, StringComparison.Ordinal), $"{this}");
        return this;
    }
}

/// <summary>Starts child processes: this solution's programs by DLL name, others by path.</summary>
internal static class Child
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns the path of one of this solution's programs. It is beside the tests, unless <c>./eos</c> sets
    /// <c>EOS_NODE</c> to the users' build, which is compiled ahead of time and starts much faster.
    /// </summary>
    public static string PathOf(string dll) =>
        Path.Combine(
            Path.GetDirectoryName(Environment.GetEnvironmentVariable("EOS_NODE")) ?? AppContext.BaseDirectory,
            dll
        );

    /// <summary>Returns <c>text</c> as the reason to skip a test if a program is missing, or null otherwise.</summary>
    public static string? Missing(string text, params string[] programs)
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        return programs.All(program => folders.Any(folder => File.Exists(Path.Combine(folder, program)))) ? null : text;
    }

    public static System.Diagnostics.Process Start(
        string program,
        IEnumerable<string> args,
        IEnumerable<(string Name, string? Value)> environment
    )
    {
        var ours = program.EndsWith(".dll", StringComparison.Ordinal);
        // Tests that run in the background may ignore SIGINT, and children would inherit that.
        var start = new ProcessStartInfo(ours ? "env" : program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = new UTF8Encoding(false),
        };
        if (ours)
            foreach (var arg in new[] { "--default-signal=INT", "dotnet", PathOf(program) })
                start.ArgumentList.Add(arg);
        foreach (var arg in args)
            start.ArgumentList.Add(arg);
        start.Environment[TestUser.SssVariable] = TestUser.SssKeytab;
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        return System.Diagnostics.Process.Start(start)
            ?? throw new InvalidOperationException($"cannot start {program}");
    }

    /// <summary>Runs a program to completion, with <paramref name="input"/>, if any, as its standard input.</summary>
    public static async Task<Outcome> RunAsync(
        string program,
        IEnumerable<string> args,
        IEnumerable<(string, string?)>? environment = null,
        byte[]? input = null,
        TimeSpan? timeout = null
    )
    {
        using var process = Start(program, args, environment ?? []);
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        try
        {
            if (input is not null)
                await process.StandardInput.BaseStream.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program did not read its input; its exit code shows why.
        }
        try
        {
            await process.WaitForExitAsync().WaitAsync(timeout ?? Limit);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            // A daemon is outside the tree, and may keep the pipes open.
            var printed = Task.WhenAll(output, error);
            await Task.WhenAny(printed.WaitAsync(DrainTimeout));
            var text = printed.IsCompletedSuccessfully ? string.Concat(await printed) : "its output is still open";
            throw new TimeoutException(
                $"{program} {string.Join(' ', args)} did not end within {timeout ?? Limit}\n{text}"
            );
        }
        return new Outcome(process.ExitCode, await output, await error);
    }
}
