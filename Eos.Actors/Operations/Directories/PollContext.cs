using System.Collections.Immutable;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Namespace;
using Eos.Roster;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Answers the reads of one poll from a <see cref="PollCache"/>, and adds what that lacks.</summary>
internal sealed class PollContext(IOperationContext inner, PollCache cache, IClock clock) : IOperationContext
{
    /// <summary>Set when an entry is missing. The operation then retries, and must not get the same replies.</summary>
    private bool _bypassesCache;

    public int OpenQuestions => inner.OpenQuestions;

    public int Resends => inner.Resends;

    public async Task<DirectoryProtocol.IReply?> AskDirectoryAsync(IForDirectory message, TimeSpan? timeout = null)
    {
        if (message is not DirectoryProtocol.Lookup lookup)
            return await inner.AskDirectoryAsync(message, timeout);

        var now = clock.Now;
        if (!_bypassesCache && cache.Find(lookup, now) is { } cached)
            return cached;

        var reply = await inner.AskDirectoryAsync(lookup, timeout);
        if (reply is DirectoryProtocol.Found found)
            cache.Add(lookup, found, now);
        _bypassesCache |=
            reply is DirectoryProtocol.Gone
            || (reply is DirectoryProtocol.Found { Entry: null } && lookup.Name.Length > 0);
        return reply;
    }

    public async Task<SystemProtocol.IndexRows?> ReadRowsAsync(
        string index,
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> after,
        int limit
    )
    {
        var (query, now) = ($"{index} {Convert.ToHexString(prefix.Span)} {limit}", clock.Now);
        if (!after.IsEmpty)
            return await inner.ReadRowsAsync(index, prefix, after, limit);
        if (!_bypassesCache && cache.Find(query, now) is { } cached)
            return cached;

        var rows = await inner.ReadRowsAsync(index, prefix, after, limit);
        if (rows is not null)
            cache.Add(query, rows, now);
        return rows;
    }

    public Task<DirectoryProtocol.IReply?> AskWhileLeasedAsync(
        DirectoryProtocol.ICommand command,
        ImmutableStack<HeldName> path
    ) => inner.AskWhileLeasedAsync(command, path);

    public Task FinishAfterResponseAsync(Task work) => inner.FinishAfterResponseAsync(work);

    public Task<RosterState?> ReadRosterAsync() => inner.ReadRosterAsync();

    public Task<SystemProtocol.LongJournalsFound?> ListDirectoriesAsync(string after) =>
        inner.ListDirectoriesAsync(after);

    public Task<ulong?> QueryAcknowledgedLengthAsync(ReplicaPlace place, string capability) =>
        inner.QueryAcknowledgedLengthAsync(place, capability);

    public Task<List<InlineProtocol.Response>> AskFilesystemsAsync(IReadOnlyList<InlineProtocol.IRequest> requests) =>
        inner.AskFilesystemsAsync(requests);

    public Task<T?> CarryAsync<T>(Func<Transfers.InlineReads, Task<T?>> use) => inner.CarryAsync(use);

    public Task<WorkflowOutcome> RunWorkflowAsync(WorkflowJob job) => inner.RunWorkflowAsync(job);

    public Task<ImmutableArray<OrderResult>> OrderAsync(
        ImmutableArray<ReplicaOrder> orders,
        TimeSpan? timeout = null
    ) => inner.OrderAsync(orders, timeout);

    public Task GiveUpAsync(string reason) => inner.GiveUpAsync(reason);

    public void NoteProgress() => inner.NoteProgress();

    public Task WaitAsync(Task work) => inner.WaitAsync(work);

    public Task DelayAsync(TimeSpan time) => inner.DelayAsync(time);

    public void TellDirectory(IForDirectory message) => inner.TellDirectory(message);

    public Task NextAnswerAsync() => inner.NextAnswerAsync();

    public Task<MasterProtocol.IReply> AskMasterAsync(MasterProtocol.IRequest request) => inner.AskMasterAsync(request);

    public Task<InstanceProtocol.IReply> AskInstanceAsync(InstanceProtocol.IRequest request) =>
        inner.AskInstanceAsync(request);

    public Task<MoverProtocol.IReply> MoveDirectoryAsync(MoverProtocol.MoveDirectory order) =>
        inner.MoveDirectoryAsync(order);

    public Task<ImmutableArray<INodeReply>> AskNodesAsync(
        string actor,
        object message,
        TimeSpan timeout,
        Func<INodeReply, bool>? isEnough = null,
        bool onlyHere = false
    ) => inner.AskNodesAsync(actor, message, timeout, isEnough, onlyHere);

    public Task<GatewaySignals.Counts> ReadCountsAsync(GatewaySignals.ReadCounts request) =>
        inner.ReadCountsAsync(request);

    public Task<ulong> NextNumberAsync(IdProtocol.Counter counter) => inner.NextNumberAsync(counter);

    public Task<IdProtocol.Reserved> ReserveNumbersAsync(IdProtocol.Reserve request) =>
        inner.ReserveNumbersAsync(request);

    public Task<ImmutableArray<FsId>> FindRefusingAsync(ImmutableArray<ReplicaPlace> places) =>
        inner.FindRefusingAsync(places);

    public void Order(ImmutableArray<FstProtocol.IOrder> orders) => inner.Order(orders);

    public Task SendPartAsync(TreePart part) => inner.SendPartAsync(part);
}
