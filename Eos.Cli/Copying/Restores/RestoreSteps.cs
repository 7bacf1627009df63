using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>The choices of the user for <c>snapshot restore</c>.</summary>
internal sealed record RestoreOptions
{
    /// <summary>Whether a default restore replaces changed files.</summary>
    public bool Replaces { get; init; }

    /// <summary>Whether a default restore puts the earlier state of a changed file beside it.</summary>
    public bool KeepsBoth { get; init; }

    /// <summary>Whether root waives keeping what is replaced or removed.</summary>
    public bool DiscardsNewer { get; init; }

    public bool IsDryRun { get; init; }

    public bool IsConfirmed { get; init; }

    /// <summary>Prints the plan for a program, or is null if people read it.</summary>
    public Action<Report>? PrintRecords { get; init; }

    /// <summary>The options that each comparison and each step sends.</summary>
    public ImmutableSortedDictionary<string, string> ForGateway =>
        DiscardsNewer ? NoOptions.Add(RestoreItem.DiscardOption, "")
        : KeepsBoth ? NoOptions.Add(RestoreItem.KeepBothOption, "")
        : NoOptions;
}

/// <summary>Sends the steps in which the gateway replaces or removes an entry, and keeps it.</summary>
/// <param name="verb"><c>apply</c> for an exact restore, or <c>replace</c>.</param>
internal sealed class RestoreSteps(
    EosClient client,
    string verb,
    IRestoreCopier copier,
    RestoreOptions options,
    RestorePlanView view,
    CancellationToken cancel
)
{
    /// <returns>The path that a published file has got, or null for other steps.</returns>
    public Task<string?> ApplyAsync(RestoreNode node, RestoreAction action) =>
        SendAsync(node, action, options.ForGateway);

    /// <summary>Copies a file to a hidden name, and publishes it.</summary>
    /// <inheritdoc cref="ApplyAsync" path="/returns"/>
    public async Task<string?> CopyAsync(RestoreNode node)
    {
        var name = $"{RestoreItem.StagedPrefix}{Guid.NewGuid():N}";
        var staged = $"{RemotePath.Parent(node.Target)}/{name}";

        // An overwrite is charged without the replaced file, which is right if that leaves the quota.
        var freesQuota = node.Item.KeptIn == KeptIn.Bin || (options.DiscardsNewer && node.Item.KeptIn == KeptIn.None);
        var upload = new PutOptions(node.Item.Size, Overwrite: freesQuota)
        {
            Import = new(null, Modes.OwnerRead | Modes.OwnerWrite, SystemClock.Instance.Now, NoOptions),
            Supersedes = RemotePath.Name(node.Target),
        };
        var anchored = client.At(node.Parent!.Anchors);
        var file = await StageAsync();
        try
        {
            return await SendAsync(
                node,
                RestoreAction.Copy,
                options.ForGateway.Add("staged", name).Add("file", $"{file}")
            );
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            string[] arguments = [staged, "", $"{RestoreAction.Discard}", "0", $"{file.Value}"];
            await anchored.AskAsync<IFinal>(
                head => new Administer(head, "snapshot", "apply", [.. arguments], NoOptions),
                cancel,
                Errno.Stale
            );
            throw;
        }

        async Task<FileId> StageAsync()
        {
            try
            {
                return await copier.CopyAsync(anchored, node, staged, upload, cancel);
            }
            catch (EosException error)
            {
                throw new EosException(error.Why, error.Message.Replace(staged, node.Target)) { Reason = error.Reason };
            }
        }
    }

    private async Task<string?> SendAsync(
        RestoreNode node,
        RestoreAction action,
        ImmutableSortedDictionary<string, string> given
    )
    {
        string[] arguments = [node.Target, node.Source, $"{action}", $"{node.Item.Past}", $"{node.Item.Live}"];
        var report = await client.At(node.Parent!.Anchors).AdministerAsync("snapshot", verb, arguments, given, cancel);
        var record = report.Records[0];
        node.Item = node.Item with { Live = ulong.Parse(record["inode"]!, CultureInfo.InvariantCulture) };
        view.AddKept(node.Target, KeptEntry.Parse(record));
        return report.Lines.FirstOrDefault();
    }
}
