using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>COPY, MOVE and DELETE of files and trees. The first failure ends the work.</summary>
internal static class DavTrees
{
    public static async Task CopyAsync(NamespaceCall call)
    {
        var depth = DavHeaders.Depth(call.Request);
        if (depth == 1)
            throw new EosException(Errno.Invalid, "COPY has depth 0 or infinity");
        var (source, to, target) = await PrepareAsync(call);
        if (target is not null && (source.Kind == EntryKind.Directory || target.Kind == EntryKind.Directory))
        {
            await RequireReadableAsync(call, source);
            await RemoveAsync(call, to);
        }

        if (source.Kind == EntryKind.Directory)
            await CopyTreeAsync(call, to, isDeep: depth != 0);
        else
            await CopyFileAsync(call, call.Name, source, to);
        Answer(call, target);
    }

    public static async Task MoveAsync(NamespaceCall call)
    {
        var (source, to, target) = await PrepareAsync(call);
        var locks = await DavLocks.RequireAsync(call, call.Name);
        if (target is null)
            await call.Client.RenameAsync(call.Name, to, overwrite: false, call.Cancel);
        else
            await MoveOverAsync(call, to);

        // locks stay where they were taken
        var above =
            source.Kind == EntryKind.Directory ? await DavLocks.DeepOfAsync(call, NamespaceCall.ParentOf(to)) : [];
        foreach (var held in locks.ExceptBy(above.Select(one => one.Id), one => one.Id))
            await DavLocks.ReleaseAsync(call, to, held);
        foreach (
            var held in above
                .Where(one => DavLocks.IsSubmitted(call, one))
                .ExceptBy(locks.Select(one => one.Id), one => one.Id)
        )
            await DavLocks.ExtendAsync(call, to, held);
        Answer(call, target);
    }

    /// <param name="takesAll">Else it must be empty.</param>
    public static async Task RemoveDirectoryAsync(NamespaceCall call, string path, bool takesAll)
    {
        await DavLocks.RequireAsync(call, path);
        if (!takesAll)
        {
            await call.Client.RemoveDirectoryAsync(path, call.Cancel);
            return;
        }

        TreeFault? first = null;
        await call.Client.RemoveVisibleTreeAsync(path, part => first ??= part.Faults.FirstOrDefault(), call.Cancel);
        if (first is not null)
            throw new EosException(first.Why, $"{first.Path}: {first.Text}");
    }

    /// <returns>What is at the source, where it goes, and what is there.</returns>
    private static async Task<(Entry Source, string To, Entry? Target)> PrepareAsync(NamespaceCall call)
    {
        var to = await UnicodeNames.ResolveAsync(call, DavHeaders.Destination(call.Request));
        var overwrites = DavHeaders.Overwrites(call.Request);
        var source = await call.Client.StatStoredAsync(call.Name, call.Cancel);
        await Preconditions.CheckAsync(call);
        var parent = NamespaceCall.ParentOf(to);
        if (await call.FindAsync(parent) is not { Kind: EntryKind.Directory })
            throw HttpRefusal.OfParent(new EosException(Errno.NoEntry, $"{parent}: no such directory"));

        var target = await call.FindAsync(to);
        var realTo = target is null
            ? NamespaceCall.Join(await RealPathAsync(call, parent), to[(to.LastIndexOf('/') + 1)..])
            : await RealPathAsync(call, to);
        if (Overlap(call.Name, to) || Overlap(await RealPathAsync(call, call.Name), realTo))
            throw new EosException(Errno.NotPermitted, "source and destination are the same, or one lies in the other");
        if (target is not null && !overwrites)
            throw new HttpRefusal(StatusCodes.Status412PreconditionFailed, Errno.Exists, $"{to} exists");
        return (source, to, target);
    }

    private static async Task<string> RealPathAsync(NamespaceCall call, string path) =>
        (await call.Client.AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, call.Cancel)).RealPath;

    private static bool Overlap(string one, string other) =>
        NamespaceCall.IsWithin(one, other) || NamespaceCall.IsWithin(other, one);

    /// <summary>A file replaces a file in one step. Anything else is removed once the source may move.</summary>
    private static async Task MoveOverAsync(NamespaceCall call, string to)
    {
        await DavLocks.RequireAsync(call, to);
        try
        {
            await call.Client.RenameOverAsync(call.Name, to, call.Cancel);
        }
        catch (EosException inTheWay) when (inTheWay.Why == Errno.NotEmpty)
        {
            await MoveOverTreeAsync(call, to);
        }
        catch (EosException inTheWay) when (inTheWay.Why is Errno.IsADirectory or Errno.NotADirectory or Errno.Exists)
        {
            await RemoveAsync(call, to);
            await call.Client.RenameAsync(call.Name, to, overwrite: false, call.Cancel);
        }
    }

    /// <summary>
    /// Only a move shows whether a directory can be moved. So it goes beside the tree before that is removed, and back
    /// if the tree stays. Neither rename is given up for a client that has left.
    /// </summary>
    private static async Task MoveOverTreeAsync(NamespaceCall call, string to)
    {
        var beside = NamespaceCall.Join(NamespaceCall.ParentOf(to), $"moving-{Guid.NewGuid():n}");
        var next = call.Name;
        await call.Client.RenameAsync(call.Name, beside, overwrite: false, CancellationToken.None);
        try
        {
            await RemoveAsync(call, to);
            next = to;
        }
        finally
        {
            await call.Client.RenameAsync(beside, next, overwrite: false, CancellationToken.None);
        }
    }

    private static async Task RemoveAsync(NamespaceCall call, string path)
    {
        try
        {
            await call.Client.RemoveAsync(path, cancel: call.Cancel);
        }
        catch (EosException refusal) when (refusal.Why == Errno.IsADirectory)
        {
            await RemoveDirectoryAsync(call, path, takesAll: true);
        }
    }

    /// <summary>No destination is removed for a source that the caller can't read.</summary>
    private static async Task RequireReadableAsync(NamespaceCall call, Entry source)
    {
        if (source.Kind == EntryKind.Directory)
            await call.Client.ListAsync(call.Name, cancel: call.Cancel).AnyAsync(call.Cancel);
        else
            await call.Client.OpenReadAsync(call.Name, cancel: call.Cancel);
    }

    /// <summary>Links are copied as links.</summary>
    private static async Task CopyTreeAsync(NamespaceCall call, string top, bool isDeep)
    {
        await MakeCopyAsync(call.Name, top);
        var pending = new Stack<(string From, string To)>(isDeep ? [(call.Name, top)] : []);
        while (pending.TryPop(out var next))
        {
            await foreach (var entry in call.Client.ListAsync(next.From, detailed: true, call.Cancel))
            {
                var from = NamespaceCall.Join(next.From, entry.Name);
                var to = NamespaceCall.Join(next.To, entry.Name);
                if (!EntryRoles.OfName(entry.Name).IsListed())
                    continue;

                await (
                    entry.Kind switch
                    {
                        EntryKind.Directory => MakeCopyAsync(from, to),
                        EntryKind.Link => call.Client.LinkAsync(to, entry.Target, cancel: call.Cancel),
                        _ => CopyFileAsync(call, from, entry, to),
                    }
                );
                if (entry.Kind == EntryKind.Directory)
                    pending.Push((from, to));
            }
        }

        async Task MakeCopyAsync(string from, string to)
        {
            await call.Client.MakeDirectoryAsync(to, cancel: call.Cancel);
            await DeadProperties.CopyAsync(call, from, to);
        }
    }

    private static async Task CopyFileAsync(NamespaceCall call, string from, Entry source, string to)
    {
        var options = new PutOptions(source.Size, DavHeaders.Overwrites(call.Request));
        await JoinedFiles.StoreAsync(call, [from], to, options, []);
        await DeadProperties.CopyAsync(call, from, to);
    }

    private static void Answer(NamespaceCall call, Entry? replaced) =>
        call.Response.StatusCode = replaced is null ? StatusCodes.Status201Created : StatusCodes.Status204NoContent;
}
