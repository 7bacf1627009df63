using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests of services that share one instance. Those that count jobs or findings have their own.</summary>
[CollectionDefinition(Name)]
public sealed class ServicesCollection : ICollectionFixture<ServiceInstance>
{
    public const string Name = "services";
}

/// <summary>A test with spaces of its own, which leaves the instance healthy and configured as it was.</summary>
public abstract class ServiceTest(ServiceInstance instance) : IAsyncLifetime
{
    /// <summary>All that `eos health` says when nothing is wrong.</summary>
    protected const string Healthy = "^health: OK\nredundancy: .* may fail\n$";

    private readonly List<TestSpace> _spaces = [];
    private readonly Stack<string> _undo = new();

    protected ServiceInstance Instance => instance;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        while (_undo.TryPop(out var line))
            await instance.MustAsync(line);
        foreach (var space in _spaces)
            await space.ClearAsync();
    }

    /// <summary>Each copy is a file of its own, which a test can damage or move.</summary>
    private protected Task<TestSpace> NewSpaceAsync(string layout, params int[] nodes) =>
        AddAsync(layout, false, nodes);

    private protected Task<TestSpace> NewPackedSpaceAsync(string layout, params int[] nodes) =>
        AddAsync(layout, true, nodes);

    private async Task<TestSpace> AddAsync(string layout, bool hasPacks, int[] nodes)
    {
        _spaces.Add(await instance.NewSpaceAsync(layout, hasPacks, nodes));
        return _spaces[^1];
    }

    /// <summary>Runs a command that ends with a value, and the same with the other value after the test.</summary>
    protected Task SetAsync(string command, string value, string afterwards)
    {
        _undo.Push(command + afterwards);
        return instance.MustAsync(command + value);
    }

    protected Task<string> MustAsync(string line) => instance.MustAsync(line);

    protected Task<string> SaysAsync(string pattern, string line) => instance.SaysAsync(pattern, line);

    protected async Task RefusedAsync(Errno why, string text, string line)
    {
        var outcome = await instance.RunAsync(line);
        Assert.True(
            outcome.Code == (int)why && outcome.Error.Contains(text, StringComparison.Ordinal),
            $"{line}: {outcome}"
        );
    }
}
