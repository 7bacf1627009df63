using System.Diagnostics;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>A program that runs with the given variables instead of the caller's settings for Eos and S3.</summary>
/// <param name="Variables">Environment variables, as NAME=VALUE.</param>
internal sealed record ExternalCommand(string Program, params string[] Variables)
{
    /// <summary>Returns the path of a program in the cache that .ci/install fills.</summary>
    public static string FindInstalled(string path)
    {
        var cache = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } folder
            ? folder
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");
        var program = Path.Combine(cache, "eos", path);
        return File.Exists(program)
            ? program
            : throw new EosException(Errno.NoEntry, $"{program} is missing; run .ci/install");
    }

    public static void Require(string program, string package)
    {
        if (!ServerProcess.Exists(program))
            throw new EosException(Errno.NoEntry, $"{program} is not in PATH ({package})");
    }

    /// <summary>Returns the arguments with which <c>env</c> runs the program.</summary>
    public string[] EnvArguments(params IEnumerable<string> arguments) =>
        [
            .. from name in Environment.GetEnvironmentVariables().Keys.Cast<string>()
            where name.StartsWith("EOS", StringComparison.Ordinal) || name.StartsWith("AWS_", StringComparison.Ordinal)
            select $"--unset={name}",
            "no_proxy=*",
            "NO_PROXY=*",
            .. Variables,
            Program,
            .. arguments,
        ];

    /// <summary>Starts the program with pipes for its standard input and output.</summary>
    public Process Start(params IEnumerable<string> arguments) => Process.Start(StartInfo(arguments))!;

    /// <summary>Runs the program, which must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string[] arguments, string input = "")
    {
        var (exitCode, output, errors) = await TryAsync(arguments, input);
        return exitCode == 0
            ? output
            : throw new EosException(
                Errno.InputOutput,
                $"{Program} {string.Join(' ', arguments)} failed: {output}{errors}"
            );
    }

    /// <summary>Repeats the program until it succeeds, for servers that are still starting.</summary>
    public Task RetryAsync(params string[] arguments) =>
        ServerProcess.UntilAsync(
            async () => (await TryAsync(arguments)).ExitCode == 0,
            $"{Program} {string.Join(' ', arguments)}"
        );

    public async Task<(int ExitCode, string Output, string Errors)> TryAsync(string[] arguments, string input = "")
    {
        var start = StartInfo(arguments);
        start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, texts[0], texts[1]);
    }

    private ProcessStartInfo StartInfo(IEnumerable<string> arguments) =>
        new("env", EnvArguments(arguments)) { RedirectStandardInput = true, RedirectStandardOutput = true };
}
