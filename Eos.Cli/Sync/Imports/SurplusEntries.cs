using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Finds the entries that only the copy of a tree has, and counts them or plans their removal.</summary>
/// <param name="tree">The path of the copy's top directory.</param>
internal sealed class SurplusEntries(ImportContext context, EosCommands source, string tree, CancellationToken cancel)
{
    private readonly EosTarget _target = new(context.Client, cancel);

    /// <summary>Compares the names in the copy of a directory with those that its source has listed.</summary>
    public async Task FindAsync(ImportPaths at, EffectiveEntry directory)
    {
        var listed = directory.Names.ToHashSet();
        var isEmptyTree = at.To == tree && listed.All(name => name == "lost+found" || EosNames.IsInternal(name));
        await foreach (var name in _target.ListNamesAsync(at.To).Where(name => !listed.Contains(name)))
        {
            if (isEmptyTree)
                context.Removals.AddEmptySource(tree);
            await context.TryAsync(() => PlanAsync(at.Child(name), directory.Entry.Modified));
        }
    }

    /// <param name="parentTime">The time that the entry's directory keeps, or null if that is removed too.</param>
    /// <returns>The stage of the removal, or null if the entry stays.</returns>
    private async Task<int?> PlanAsync(ImportPaths at, Instant? parentTime)
    {
        if (await _target.DescribeAsync(at.To) is not { } entry)
            return 0;
        if (context.Options.Excludes.Matches(at.Relative, entry.IsDirectory))
            return null;
        if (!ImportMark.Fits(entry, at.From))
        {
            context.Removals.AddUserWrite(tree, at.To);
            Count(at.To, "is not in the source, and has no mark of an import");
            return null;
        }

        var stage = entry.IsDirectory ? await PlanContentsAsync(at) : 0;
        if (!context.Options.Deletes)
            Count(at.To, "was deleted in the source; --delete removes it");
        else if (stage is { } planned)
            context.Removals.Add(new(tree, at.To, IsGoneAsync, () => RemoveAsync(at, parentTime)) { Stage = planned });
        return stage;

        async Task<bool> IsGoneAsync() => await source.StatAsync(at.From) is null;
    }

    /// <returns>The first stage at which the directory is empty, or null if an entry stays.</returns>
    private async Task<int?> PlanContentsAsync(ImportPaths at)
    {
        int? stage = 0;
        await foreach (var name in _target.ListNamesAsync(at.To))
            stage = (stage, await PlanAsync(at.Child(name), null)) is ({ } own, { } below)
                ? Math.Max(own, below + 1)
                : null;
        return stage;
    }

    private void Count(string path, string text)
    {
        if (!context.Options.Checks) // The check finds them by its own requests.
            context.Check.AddDifference(CheckReport.Surplus, path, text);
    }

    private async Task RemoveAsync(ImportPaths at, Instant? parentTime)
    {
        // The id is read first, so that a file that replaces the checked one stays.
        var before = await context.Client.AskAsync<Status>(
            head => new MountProtocol.Look(head, at.To, default),
            cancel
        );
        var entry = await _target.RequireAsync(at.To);
        if (!ImportMark.Fits(entry, at.From))
            throw new EosException(Errno.TryAgain, $"{at.To}: stays, because it has changed during the sync");

        await (
            entry.Kind == LocalKind.Directory
                ? context.Client.AskAsync<Done>(head => new RemoveDirectory(head, at.To) { IsRecycled = true }, cancel)
                : context.Client.RemoveAsync(at.To, new FileId(before.Entry.Id), cancel)
        );
        if (parentTime is { } time)
            await _target.SetTimeAsync(RemotePath.Parent(at.To), time);
    }
}
