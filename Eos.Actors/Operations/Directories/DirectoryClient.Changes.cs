using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Changes, also those beside the one that the client asked for: <see cref="OwnOperationIds"/>.</summary>
public partial class DirectoryClient
{
    /// <summary>Changes something under an operation id of this gateway.</summary>
    protected Task<T> WithOwnIdAsync<T>(Func<DirectoryProtocol.Call, Task<T>> change) =>
        facts.OwnIds.UseAsync(Caller, change);

    /// <summary>Asks one directory for a change under an operation id of this gateway.</summary>
    protected Task<DirectoryProtocol.IReply?> ChangeWithOwnIdAsync(
        Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => WithOwnIdAsync(call => AskAsync(change(call)));

    /// <summary>Asks for a change for each item, every one an operation of this gateway.</summary>
    /// <returns>The answers in the order of the items.</returns>
    protected Task<ImmutableArray<DirectoryProtocol.IReply?>> ChangeEachAsync<T>(
        IEnumerable<T> items,
        Func<T, DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => facts.OwnIds.ChangeEachAsync(Context, Caller, facts.Settings.WalkWidth, items, change);

    /// <summary>The head of a request that is a part of this one, under its own operation id.</summary>
    protected Head HeadOf(DirectoryProtocol.Call call) =>
        head with
        {
            Op = call.Op,
            AnsweredBelow = call.AnsweredBelow,
        };

    /// <summary>Asks a directory that was found by its path for a change, which is all there is to do.</summary>
    /// <param name="named">What a refusal names.</param>
    protected async Task<IFinal> ChangeAtAsync(
        EosPath path,
        EosPath named,
        Func<DirectoryId, DirectoryProtocol.ICommand> change
    )
    {
        var ((_, reply), end) = await AskAtAsync(path, change);
        return end ?? OutcomeOf(reply, named);
    }

    /// <summary>
    /// Removes an empty directory in three steps: seals it, takes its name away, buries it. Cut short anywhere, a
    /// repetition or the directory itself completes or undoes it.
    /// </summary>
    /// <returns>Null: it is removed.</returns>
    protected async Task<Refusal?> RemoveDirectoryAsync(
        string path,
        DirectoryRecord parent,
        ChildEntry child,
        DirectoryProtocol.Call call
    )
    {
        if (AccessRules.Check(Caller, parent, Intent.Delete, child) is { } denied)
            return denied with { Text = $"{path}: {denied.Text}" };
        Learn(parent.Id, child);
        var seal = new DirectoryProtocol.Seal(child.Id, call);
        var isSealed = await AskAsync(seal);
        if (isSealed is DirectoryProtocol.Refused { Why: Errno.NotEmpty } && await Shared.VacateAsync(child.Id))
            isSealed = await AskAsync(seal);
        if (isSealed is not (DirectoryProtocol.Done or DirectoryProtocol.Gone))
            return RefusalOf(isSealed, path);
        var isUnnamed = await AskAsync(new DirectoryProtocol.RemoveChild(parent.Id, call, child.Name, child.Id));
        facts.Cache.Forget(parent.Id, child.Name);
        facts.Cache.Forget(child.Id);
        if (isUnnamed is not DirectoryProtocol.Done)
            return RefusalOf(isUnnamed, path);
        await AskAsync(new DirectoryProtocol.Bury(child.Id, call));
        return null;
    }

    /// <summary>Why a change in a walk was not made. Null: it was, or what it was about has gone meanwhile.</summary>
    internal static Refusal? WhyLeft(DirectoryProtocol.IReply? reply, string path) =>
        reply switch
        {
            DirectoryProtocol.Done or DirectoryProtocol.Gone or DirectoryProtocol.Refused { Why: Errno.NoEntry } =>
                null,
            DirectoryProtocol.Refused refused => new Refusal(refused.Why, $"{path}: {refused.Text}"),
            _ => new Refusal(Errno.TryAgain, $"{path}: has changed meanwhile"),
        };

    /// <summary>The same for the removal of a file. The hidden file of hard links goes with its names.</summary>
    internal static Refusal? WhyLeft(DirectoryProtocol.IReply? reply, string name, string path) =>
        HiddenNames.IsShared(name) && reply is DirectoryProtocol.Refused { Why: Errno.Busy }
            ? null
            : WhyLeft(reply, path);
}
