using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Scenarios;

/// <summary>
/// Base class of the scenarios: provides a test directory, helpers that run commands, and sample files.
/// </summary>
public abstract class Scenario(ScenarioInstance instance) : IAsyncLifetime
{
    private static int _last;

    /// <summary>The parent of all test directories.</summary>
    protected const string T = "/eos/dev/test";

    /// <summary>The command prefix that runs a command as the user nobody.</summary>
    protected const string Nobody = "-r 99 99";

    /// <summary>This test's own directory, which is initially empty.</summary>
    protected string D { get; } = $"{T}/case{Interlocked.Increment(ref _last)}";

    internal ScenarioInstance Instance => instance;

    public virtual async Task InitializeAsync() => await Ok($"mkdir {D}");

    public virtual Task DisposeAsync() => Task.CompletedTask;

    /// <summary>Runs a command line, asserts that it succeeds, and returns its output.</summary>
    protected async Task<string> Ok(string line) => Good(await instance.RunAsync(line), line);

    /// <summary>Runs a command given as separate arguments, asserts that it succeeds, and returns its output.</summary>
    protected async Task<string> Ok(params string[] args) =>
        Good(await instance.RunAsync(args, ""), string.Join(' ', args));

    /// <summary>Runs a command line, asserts that it fails, and returns its error output.</summary>
    protected async Task<string> Fails(string line) => Bad(await instance.RunAsync(line), line);

    protected async Task<string> Fails(params string[] args) =>
        Bad(await instance.RunAsync(args, ""), string.Join(' ', args));

    /// <summary>Runs a command line and asserts that it fails with the given errno.</summary>
    protected async Task Fails(Errno why, string line)
    {
        var outcome = await instance.RunAsync(line);
        Assert.True(
            outcome.Code == (int)why,
            $"eos {line}: {outcome.Code}, not {(int)why}\n{outcome.Output}{outcome.Error}"
        );
    }

    /// <summary>Runs a command line and returns its exit code.</summary>
    protected async Task<int> Code(string line) => (await instance.RunAsync(line)).Code;

    protected async Task<string> Output(string line) => (await instance.RunAsync(line)).Output;

    /// <summary>Uploads bytes to a path, optionally as another user.</summary>
    protected Task Up(byte[] bytes, string path, string role = "") =>
        Ok($"{role} cp -s {instance.Local(bytes)} '{path}'");

    protected Task<string> UpFails(byte[] bytes, string path, string role = "") =>
        Fails($"{role} cp -s {instance.Local(bytes)} '{path}'");

    /// <summary>Downloads a file and returns its contents.</summary>
    protected async Task<byte[]> Down(string path, string role = "")
    {
        var local = instance.LocalName();
        await Ok($"{role} cp -s '{path}' {local}");
        return await File.ReadAllBytesAsync(local);
    }

    protected Task<string> DownFails(string path, string role = "") =>
        Fails($"{role} cp -s '{path}' {instance.LocalName()}");

    /// <summary>Returns one value from <c>fileinfo -m</c>, or an empty string if the key is missing.</summary>
    protected async Task<string> Info(string path, string key) => Value(await Ok("fileinfo", path, "-m"), key);

    /// <summary>Returns the value of a key in a line of space-separated <c>key=value</c> pairs.</summary>
    protected static string Value(string line, string key) =>
        Regex.Match(line, $@"(?:^|\s){Regex.Escape(key)}=(\S*)").Groups[1].Value;

    protected static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Repeats a query until its result satisfies the condition.</summary>
    protected static Task<string> Settles(Func<Task<string>> question, Func<string, bool> good, string what) =>
        Eventually.Is(question, good, what);

    /// <summary>1 KiB of "y" lines, as <c>yes</c> prints them.</summary>
    protected static byte[] OneK { get; } = Yes(1024);

    /// <summary>1,024,000 bytes of "y" lines.</summary>
    protected static byte[] OneM { get; } = Yes(1_024_000);

    protected static byte[] Passwd { get; } =
        "root:x:0:0:root:/root:/bin/bash\ndaemon:x:2:2:daemon:/:/sbin/nologin\n"u8.ToArray();

    protected static byte[] Yes(int length) =>
        [.. Enumerable.Range(0, length).Select(i => i % 2 == 0 ? (byte)'y' : (byte)'\n')];

    private static string Good(Outcome outcome, string line)
    {
        Assert.True(outcome.Code == 0, $"eos {line}: {outcome.Code}\n{outcome.Output}{outcome.Error}");
        return outcome.Output;
    }

    private static string Bad(Outcome outcome, string line)
    {
        Assert.True(outcome.Code != 0, $"eos {line} succeeded\n{outcome.Output}{outcome.Error}");
        return outcome.Error;
    }
}
