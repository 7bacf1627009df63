using System.Diagnostics;
using System.Text;

namespace Eos.Tests.Support;

/// <summary>What a process printed and how it ended.</summary>
internal sealed record Outcome(int Code, string Output, string Error)
{
    /// <summary>Fails the test unless it has ended so, and has printed that text.</summary>
    public Outcome MustBe(Kernel.Errno code, string text)
    {
        Assert.True(Code == (int)code && (Output + Error).Contains(text, StringComparison.Ordinal), $"{this}");
        return this;
    }
}

/// <summary>Starts programs: those of this solution by the name of their dll, others by their path.</summary>
internal static class Child
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    /// <summary>
    /// Where a program of this solution is: beside the tests, unless `./eos` names the node that users run. That one is
    /// compiled ahead of time, and starts in a fraction of the time.
    /// </summary>
    public static string PathOf(string dll) =>
        Path.Combine(
            Path.GetDirectoryName(Environment.GetEnvironmentVariable("EOS_NODE")) ?? AppContext.BaseDirectory,
            dll
        );

    /// <summary>Returns the text, as the reason to skip a test, if a program is missing; otherwise null.</summary>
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
        // whoever runs the tests in the background may have them ignore SIGINT, and their children with them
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
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        return System.Diagnostics.Process.Start(start)
            ?? throw new InvalidOperationException($"cannot start {program}");
    }

    /// <summary>Runs it to its end, with nothing, or <paramref name="input"/>, to read.</summary>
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
            // it did not read what it was given: its exit code tells why
        }
        try
        {
            await process.WaitForExitAsync().WaitAsync(timeout ?? Limit);
        }
        catch (TimeoutException)
        {
            process.Kill();
            throw new TimeoutException(
                $"{program} {string.Join(' ', args)} did not end within {timeout ?? Limit}\n{await output}{await error}"
            );
        }
        return new Outcome(process.ExitCode, await output, await error);
    }
}
