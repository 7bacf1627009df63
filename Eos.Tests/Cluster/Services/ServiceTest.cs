using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>The service tests that share one instance. Tests that count jobs or findings use their own.</summary>
[CollectionDefinition(Name)]
public sealed class ServicesCollection : ICollectionFixture<ServiceInstance>
{
    public const string Name = "services";
}

/// <summary>
/// Base class for service tests. Each test has its own spaces, and leaves the instance healthy and its configuration
/// unchanged.
/// </summary>
public abstract class ServiceTest(ServiceInstance instance) : IAsyncLifetime
{
    /// <summary>Matches the complete output of <c>eos health</c> for a healthy instance.</summary>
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

    /// <summary>Creates a space without packs, so that each copy is a file that a test can damage or move.</summary>
    private protected Task<TestSpace> NewSpaceAsync(string layout, params int[] nodes) =>
        AddAsync(layout, false, nodes);

    private protected Task<TestSpace> NewPackedSpaceAsync(string layout, params int[] nodes) =>
        AddAsync(layout, true, nodes);

    private async Task<TestSpace> AddAsync(string layout, bool hasPacks, int[] nodes)
    {
        _spaces.Add(await instance.NewSpaceAsync(layout, hasPacks, nodes));
        return _spaces[^1];
    }

    /// <summary>
    /// Runs <c>command</c> with <c>value</c> appended, and with <c>afterwards</c> appended when the test ends.
    /// </summary>
    protected Task SetAsync(string command, string value, string afterwards)
    {
        _undo.Push(command + afterwards);
        return instance.MustAsync(command + value);
    }

    protected Task<string> MustAsync(string line) => instance.MustAsync(line);

    protected Task<string> SaysAsync(string pattern, string line) => instance.WaitForOutputAsync(pattern, line);

    protected async Task AssertFailsAsync(Errno why, string text, string line)
    {
        var outcome = await instance.RunAsync(line);
        Assert.True(
            outcome.Code == (int)why && outcome.Error.Contains(text, StringComparison.Ordinal),
            $"{line}: {outcome}"
        );
    }
}
