using System.Diagnostics;
using Eos.Cli;
using Eos.Cli.Commands;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>Completes the expansion of a local instance by adding new nodes as members.</summary>
/// <param name="progress">Receives progress messages.</param>
/// <param name="errors">Receives messages about work that remains for the next <c>eos up</c>.</param>
internal sealed class InstanceExpansion(LocalInstance instance, TextWriter progress, TextWriter errors)
{
    private const int MaxVoters = 5;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public async Task FinishAsync()
    {
        var later = instance.Nodes.Where(node => File.Exists(node.PathOf(LocalInstance.AddedNodeMarker))).ToList();
        if (later.Count == 0)
            return;
        await using var client = Connection.Open(instance.AsRoot, _ => { });
        await AddMembersAsync(client, later);
    }

    private async Task AddMembersAsync(EosClient client, List<LocalNode> later)
    {
        var roles = await RolesAsync(client);
        var waiting = later.FindAll(node => node.Pid is not null && !IsVoter(roles, node));
        foreach (var node in waiting)
            await RetryAsync(() => client.AdministerAsync("qdb", "add", [node.RemotingAddress]));

        var before = roles.Values.Count(IsVoter);
        var possible = Math.Min(MaxVoters, before + waiting.Count);
        var wanted = Math.Max(before, possible - (possible + 1) % 2);
        for (var watch = Stopwatch.StartNew(); roles.Values.Count(IsVoter) < wanted; roles = await RolesAsync(client))
        {
            if (watch.Elapsed > instance.WaitTimeout)
            {
                errors.WriteLine("the new nodes are not voters yet; see 'eos qdb ls'");
                return;
            }
            await Task.Delay(PollInterval);
        }
        foreach (var node in waiting)
            progress.WriteLine(
                IsVoter(roles, node) ? $"{node.Name} is up to date and votes in the metadata store"
                : wanted >= MaxVoters ? $"{node.Name} is not a voter: {wanted} voters are enough"
                : $"{node.Name} is not a voter: {wanted + 1} voters tolerate no more failures than {wanted}. Add another node to make both voters"
            );
    }

    private async Task<Dictionary<string, string>> RolesAsync(EosClient client) =>
        (await RetryAsync(() => client.AdministerAsync("qdb", "ls", []))).Records.ToDictionary(
            member => member.ValueOf("member"),
            member => member.ValueOf("role")
        );

    /// <summary>Retries a request that fails with EAGAIN, as membership requests do during an election.</summary>
    private async Task<T> RetryAsync<T>(Func<Task<T>> ask)
    {
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(PollInterval))
        {
            try
            {
                return await ask();
            }
            catch (EosException e) when (e.Why == Errno.TryAgain && watch.Elapsed < instance.WaitTimeout)
            {
                errors.WriteLine($"waiting: {e.Message}");
            }
        }
    }

    private static bool IsVoter(Dictionary<string, string> roles, LocalNode node) =>
        IsVoter(roles.GetValueOrDefault(node.RemotingAddress, ""));

    private static bool IsVoter(string role) => role is "leader" or "voter";
}
