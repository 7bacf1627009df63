using System.Collections.Concurrent;
using Eos.Cli.Shell;
using Eos.Tests.Support;

namespace Eos.Tests.Scenarios;

/// <summary>
/// The instance that all scenarios share: three node processes with three filesystems each. The command line client
/// runs in the test process.
/// </summary>
public class ScenarioInstance : IAsyncLifetime
{
    private EosNodes? _nodes;
    private CommandLineInProcess? _line;
    private TemporaryFolder? _scratch;
    private int _files;

    /// <summary>The number of nodes that are killed before the first scenario.</summary>
    protected virtual int Killed => 0;

    internal EosNodes Nodes => _nodes!;

    public async Task InitializeAsync()
    {
        _scratch = new TemporaryFolder();
        _nodes = await EosNodes.StartedAsync(
            3,
            "--set",
            "eos.fst.filesystems=3",
            "--set",
            "eos.gateway.recycle-interval=500ms"
        );
        _line = new CommandLineInProcess(_nodes.Addresses, _nodes[0].Keytab);
        await Eventually.Is(
            async () => (await RunAsync("fs ls -m")).Output,
            rows => Count(rows, "configstatus=rw") >= 9,
            "all filesystems are known"
        );
        for (var i = 0; i < Killed; i++)
            await _nodes[i].KillAsync();
        await Eventually.Is(() => RunAsync("mkdir -p /eos/dev/test"), o => o.Code == 0, "the instance serves");
    }

    /// <summary>The inconsistencies found in each instance at shutdown, for <see cref="AfterTheScenarios"/>.</summary>
    internal static ConcurrentDictionary<Type, string> Differences { get; } = new();

    public async Task DisposeAsync()
    {
        try
        {
            if (_line is not null)
            {
                await _line.SettlesWithoutDifferencesAsync();
                Differences[GetType()] = "";
            }
        }
        catch (TimeoutException found)
        {
            Differences[GetType()] = found.Message;
        }
        finally
        {
            if (_line is not null)
                await _line.DisposeAsync();
            if (_nodes is not null)
                await _nodes.DisposeAsync();
            _scratch?.Dispose();
        }
    }

    /// <summary>Splits a command line as a shell would, and runs it.</summary>
    internal Task<Outcome> RunAsync(string line) =>
        ArgumentSplitter.TrySplit(line, out var args, out var problem)
            ? RunAsync(args, "")
            : throw new ArgumentException(problem);

    internal Task<Outcome> RunAsync(IReadOnlyList<string> args, string input) => _line!.RunAsync(args, input);

    /// <summary>Creates a local file with the given contents and returns its path.</summary>
    internal string Local(byte[] bytes)
    {
        var path = _scratch!.Of($"f{Interlocked.Increment(ref _files)}");
        File.WriteAllBytes(path, bytes);
        return path;
    }

    /// <summary>Returns a local path that does not exist yet.</summary>
    internal string LocalName() => _scratch!.Of($"f{Interlocked.Increment(ref _files)}");

    private static int Count(string text, string part) => text.Split(part).Length - 1;
}

/// <summary>A scenario instance with one node killed. Everyday operations must work on the other two.</summary>
public sealed class ScenarioInstanceWithoutOne : ScenarioInstance
{
    protected override int Killed => 1;
}

/// <summary>Runs all scenarios sequentially on one instance.</summary>
[CollectionDefinition(Name)]
public sealed class WholeInstance : ICollectionFixture<ScenarioInstance>
{
    public const string Name = "scenarios";
}

/// <summary>Reruns the scenarios that exercise every component while one of the three nodes is down.</summary>
[CollectionDefinition(Name)]
public sealed class InstanceWithoutOne : ICollectionFixture<ScenarioInstanceWithoutOne>
{
    public const string Name = "scenarios without one node";
}
