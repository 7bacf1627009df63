using System.Text.Json;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The settings of a directory that a mirror copies only if it follows accounts.</summary>
/// <param name="Limits">Null if the directory is not a quota node.</param>
internal sealed record QuotaAndBin(bool HasBin, bool IsEnforced, KeyValuePair<QuotaSubject, QuotaLimit>[]? Limits)
{
    public static QuotaAndBin Parse(string text) => JsonSerializer.Deserialize<QuotaAndBin>(text)!;

    public override string ToString() => JsonSerializer.Serialize(this);
}

/// <summary>Applies <see cref="QuotaAndBin"/> as root.</summary>
internal sealed class QuotaAndBinWriter(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <returns>False if the directory no longer exists.</returns>
    public async Task<bool> ApplyAsync(DirectoryId directory, QuotaAndBin wanted)
    {
        if (await AskAsync(new QuotaProtocol.ReadQuota(directory, Facts.NewOp())) is not QuotaProtocol.QuotaRead old)
            return false;

        await SetAsync(RecycleBin.Key, wanted.HasBin ? $"{RecycleBin.Root(Facts.Settings.Instance)}/" : null);
        await SetAsync(QuotaRules.EnforceKey, wanted.IsEnforced ? "1" : null);
        await ApplyLimitsAsync(old, wanted.Limits);
        return true;

        Task SetAsync(string key, string? value) =>
            old.Self.Attributes.GetValueOrDefault(key) == value
                ? Task.CompletedTask
                : ChangeAsync(call => new DirectoryProtocol.SetAttributes(
                    directory,
                    call,
                    "",
                    value is null ? NoOptions : NoOptions.Add(key, value),
                    value is null ? [key] : [],
                    OnlyNew: false
                ));
    }

    /// <param name="limits">Null to end the quota node.</param>
    public async Task ApplyLimitsAsync(DirectoryId directory, KeyValuePair<QuotaSubject, QuotaLimit>[]? limits)
    {
        if (await AskAsync(new QuotaProtocol.ReadQuota(directory, Facts.NewOp())) is QuotaProtocol.QuotaRead old)
            await ApplyLimitsAsync(old, limits);
    }

    private async Task ApplyLimitsAsync(QuotaProtocol.QuotaRead old, KeyValuePair<QuotaSubject, QuotaLimit>[]? limits)
    {
        if (limits is not null)
            await SetLimitsAsync(old, limits.ToDictionary());
        else if (old.Self.IsQuotaNode)
            await ChangeAsync(call => new QuotaProtocol.EndQuotaNode(old.Directory, call));
        Facts.Cache.Forget(old.Directory);
    }

    private async Task SetLimitsAsync(QuotaProtocol.QuotaRead old, Dictionary<QuotaSubject, QuotaLimit> limits)
    {
        var hasNewLimits = limits.Any(limit => limit.Value != old.Book.Limits.GetValueOrDefault(limit.Key));

        // Setting the project's limit, even to none, makes the directory a quota node.
        foreach (var subject in limits.Keys.Union(old.Book.Limits.Keys).Union([QuotaSubject.Project]))
        {
            var limit = limits.GetValueOrDefault(subject);
            if (!old.Self.IsQuotaNode || limit != old.Book.Limits.GetValueOrDefault(subject))
                await ChangeAsync(call => new QuotaProtocol.SetQuota(
                    old.Directory,
                    call,
                    subject,
                    limit.Volume,
                    limit.Inodes,
                    OnlyThere: false
                ));
        }

        if (!await new QuotaNodeFinder(Facts, Context).NoteChangeAsync(old.Directory, hasNewLimits))
            throw new EosException(Errno.TryAgain, "the metadata store does not respond");
    }

    private async Task ChangeAsync(Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> command)
    {
        var reply = await ChangeWithOwnIdAsync(command);
        if (reply is DirectoryProtocol.LinkWanted wanted)
        {
            await LearnLinkAsync(wanted.Link);
            reply = await ChangeWithOwnIdAsync(command);
        }

        if (FailureOf(reply, "the quota or bin") is { } error)
            throw error.ToException();
    }
}
