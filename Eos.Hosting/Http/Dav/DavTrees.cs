using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Handles COPY, MOVE and DELETE of files and trees. Predictable failures are rejected before the target is changed. A
/// partial failure returns 207 with the members that failed.
/// </summary>
internal static class DavTrees
{
    /// <summary>The max number of failures to report. A copy stops when it reaches this number.</summary>
    public const int MaxFailures = 1000;

    public static async Task CopyAsync(NamespaceCall call)
    {
        var depth = DavHeaders.Depth(call.Request);
        if (depth == 1)
            throw new EosException(Errno.Invalid, "the Depth of COPY must be 0 or infinity");
        var (source, to, target) = await PrepareAsync(call);
        var failures = await CopyOverAsync(call, source, to, target, isDeep: depth != 0);
        if (failures.Count > 0)
            await ReportFailuresAsync(call, failures);
        else
            SetSuccessStatus(call, target);
    }

    private static async Task<List<(string Path, EosException Error)>> CopyOverAsync(
        NamespaceCall call,
        Entry source,
        string to,
        Entry? target,
        bool isDeep
    )
    {
        if (target is not null && (source.Kind == EntryKind.Directory || target.Kind == EntryKind.Directory))
        {
            await RequireReadableAsync(call, source);
            await RequireRemovableAsync(call, to, goes: source.Kind != target.Kind);
            await RequireQuotaAsync(call, to, !isDeep && source.Kind == EntryKind.Directory ? 0 : source.Size, target);
        }

        var copy = new DavCopy(call, isDeep);
        await copy.RunAsync(call.Name, source, to, target);
        return copy.Failures;
    }

    /// <summary>Copies to a path that is not in use, and returns the members that failed.</summary>
    /// <param name="includes">Decides by its path whether a member, with everything below it, is copied.</param>
    public static async Task<List<(string Path, EosException Error)>> CopyToNewAsync(
        NamespaceCall call,
        string to,
        Func<string, Entry, Task<bool>> includes
    )
    {
        call.Request.Headers["Overwrite"] = "F";
        var (source, _, _) = await PrepareAsync(call, to);
        await RequireReadableAsync(call, source);
        var copy = new DavCopy(call, isDeep: true) { Includes = includes };
        await copy.RunAsync(call.Name, source, to, target: null);
        return copy.Failures;
    }

    public static async Task MoveAsync(NamespaceCall call)
    {
        var (source, to, target) = await PrepareAsync(call);
        var locks = await DavLocks.RequireLockTokenAsync(call, call.Name);
        try
        {
            if (target is null)
                await call.Client.RenameAsync(call.Name, to, overwrite: false, call.Cancel);
            else
                await MoveOverAsync(call, to);
        }
        catch (EosException boundary)
            when (boundary.Reason == ErrorReason.ShareBoundary || (call.IsSync && boundary.Why == Errno.CrossDevice))
        {
            await MoveOutOfShareAsync(call, source, to, target);
            return;
        }
        catch (EosException taken) when (target is null && taken.Why == Errno.Exists)
        {
            // Another client has created the target since the check. Status 409 would report a missing parent.
            if (await call.FindAsync(to) is null)
                throw;
            await MoveAsync(call);
            return;
        }

        // Locks do not move with the resource.
        var above =
            source.Kind == EntryKind.Directory ? await DavLocks.DeepLocksOfAsync(call, NamespaceCall.ParentOf(to)) : [];
        foreach (var held in locks.ExceptBy(above.Select(one => one.Id), one => one.Id))
            await DavLocks.ReleaseAsync(call, to, held);
        foreach (
            var held in above
                .Where(one => DavLocks.IsSubmitted(call, one))
                .ExceptBy(locks.Select(one => one.Id), one => one.Id)
        )
            await DavLocks.ExtendAsync(call, to, held);
        SetSuccessStatus(call, target);
    }

    /// <summary>Copies and deletes, so that the owner can restore the original. It stays if any copy fails.</summary>
    private static async Task MoveOutOfShareAsync(NamespaceCall call, Entry source, string to, Entry? target)
    {
        await RequireRemovableAsync(call, call.Name, goes: true);
        if (await CopyOverAsync(call, source, to, target, isDeep: true) is [_, ..] failures)
        {
            await ReportFailuresAsync(call, failures);
            return;
        }

        await RemoveAsync(call, call.Name);
        SetSuccessStatus(call, target);
    }

    /// <summary>Deletes a directory, which must be empty unless <paramref name="takesAll"/> is set.</summary>
    public static async Task DeleteDirectoryAsync(NamespaceCall call, bool takesAll)
    {
        await DavLocks.RequireLockTokenAsync(call, call.Name);
        call.Response.StatusCode = StatusCodes.Status204NoContent;
        try
        {
            // Unlike a tree, an empty directory does not go to the recycle bin.
            if (!takesAll || TemporaryNames.IsAuxiliary(call.Name.Split('/')[^1]))
            {
                await call.Client.RemoveDirectoryAsync(call.Name, call.Cancel);
                return;
            }
        }
        catch (EosException error) when (takesAll && error.Why == Errno.NotEmpty)
        {
            // A temporary folder may hold the only copy of a document.
        }

        // A sync client would fail forever on a directory that holds S3 versions. Its next listing restores it.
        var (failures, hasRemoved) = await RemoveTreeAsync(call, call.Name);
        if (failures.Exists(failure => !call.IsSync || failure.Error.Why != Errno.NotEmpty))
            await (hasRemoved ? ReportFailuresAsync(call, failures) : throw failures[0].Error);
    }

    private static async Task<(List<(string Path, EosException Error)> Failures, bool HasRemoved)> RemoveTreeAsync(
        NamespaceCall call,
        string path
    )
    {
        var faults = new List<TreeFault>();
        var done = await call.Client.RemoveVisibleTreeAsync(
            path,
            part => faults.AddRange(part.Faults.Take(MaxFailures - faults.Count)),
            call.Cancel
        );
        return (
            faults.ConvertAll(fault =>
                (fault.Path, new EosException(fault.Why, $"{fault.Path}: {fault.Text}") { Reason = fault.Reason })
            ),
            done.Files + done.Directories > 0
        );
    }

    private static Task ReportFailuresAsync(NamespaceCall call, List<(string Path, EosException Error)> failures) =>
        DavXml.SendXmlAsync(
            call,
            StatusCodes.Status207MultiStatus,
            "multistatus",
            (
                from failure in failures
                let status = failure.Error.Reason == ErrorReason.WebDavLock ? StatusCodes.Status423Locked
                : failure.Error.Reason == ErrorReason.ReadOnlyTree ? StatusCodes.Status403Forbidden
                : HttpFailure.StatusOf(failure.Error.Why)
                select new XElement(
                    DavXml.Dav + "response",
                    DavXml.Href(call.UrlOf(failure.Path)),
                    new XElement(DavXml.Dav + "status", $"HTTP/1.1 {status} {ReasonPhrases.GetReasonPhrase(status)}"),
                    new XElement(DavXml.Dav + "responsedescription", DavXml.Printable(failure.Error.Message))
                )
            ).ToAsyncEnumerable()
        );

    private static async Task<(Entry Source, string To, Entry? Target)> PrepareAsync(NamespaceCall call) =>
        await PrepareAsync(
            call,
            await DavTopFolder.ResolveHeaderAsync(call, DavHeaders.Destination(call.Request), isReplaced: true)
        );

    private static async Task<(Entry Source, string To, Entry? Target)> PrepareAsync(NamespaceCall call, string to)
    {
        var overwrites = DavHeaders.Overwrites(call.Request);
        var source = await call.Client.StatStoredAsync(call.Name, call.Cancel);
        await Preconditions.CheckAsync(call);
        var parent = NamespaceCall.ParentOf(to);
        if (await call.FindAsync(parent) is not { Kind: EntryKind.Directory })
            throw HttpStatusException.MissingParent(new EosException(Errno.NoEntry, $"{parent}: no such directory"));

        var target = await call.FindAsync(to);
        var realTo = target is null
            ? NamespaceCall.Join(await RealPathAsync(call, parent), to[(to.LastIndexOf('/') + 1)..])
            : await RealPathAsync(call, to);
        if (Overlap(call.Name, to) || Overlap(await RealPathAsync(call, call.Name), realTo))
            throw new EosException(
                Errno.NotPermitted,
                "source and destination are the same, or one contains the other"
            );
        if (target is not null && !overwrites)
            throw new HttpStatusException(
                StatusCodes.Status412PreconditionFailed,
                Errno.Exists,
                $"{to} already exists"
            );
        await DavReaders.CheckAsync(call, to);
        return (source, to, target);
    }

    private static async Task<string> RealPathAsync(NamespaceCall call, string path) =>
        (await call.Client.AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, call.Cancel)).RealPath;

    private static bool Overlap(string one, string other) =>
        NamespaceCall.IsWithin(one, other) || NamespaceCall.IsWithin(other, one);

    /// <summary>Replaces a file with a file atomically. Other targets are removed after the move.</summary>
    private static async Task MoveOverAsync(NamespaceCall call, string to)
    {
        await DavLocks.RequireLockTokenAsync(call, to);
        try
        {
            await call.Client.RenameOverAsync(call.Name, to, call.Cancel);
        }
        catch (EosException inTheWay)
            when (inTheWay.Why is Errno.NotEmpty or Errno.IsADirectory or Errno.NotADirectory or Errno.Exists)
        {
            await call.Client.AskAsync<Done>(
                head => new Rename(head, call.Name, to, Overwrite: true) { IsExact = true, IsTrial = true },
                call.Cancel
            );
            await RequireRemovableAsync(call, to, goes: true);
            var replaced = new ReplacedEntry(call.Client, to);
            await replaced.MakeRoomForAsync(() =>
                call.Client.RenameAsync(call.Name, to, overwrite: false, CancellationToken.None)
            );
            await replaced.RemoveAsync();
        }
    }

    /// <summary>Checks that a target can be removed or, if <c>goes</c> is false, only emptied.</summary>
    public static async Task RequireRemovableAsync(NamespaceCall call, string path, bool goes)
    {
        await DavLocks.RequireLockTokenAsync(call, path);
        await call.Client.AskAsync<TreeDone>(
            head => new RemoveTree(head, path) { IsTrial = true, KeepsHistory = goes },
            call.Cancel
        );
    }

    private static async Task RequireQuotaAsync(NamespaceCall call, string to, ulong bytes, Entry target)
    {
        var directory = target.Kind == EntryKind.Directory ? to : NamespaceCall.ParentOf(to);
        var quota = await call.Client.AskAsync<MountProtocol.Room>(
            head => new MountProtocol.AskRoom(head, directory),
            call.Cancel
        );
        if (bytes > quota.Bytes?.Left + target.Size)
            throw new EosException(Errno.QuotaExceeded, $"{to}: no quota for {bytes} bytes");
    }

    public static async Task RemoveAsync(NamespaceCall call, string path)
    {
        try
        {
            await call.Client.RemoveAsync(path, cancel: call.Cancel);
        }
        catch (EosException refusal) when (refusal.Why == Errno.IsADirectory)
        {
            if ((await RemoveTreeAsync(call, path)).Failures is [var first, ..])
                throw first.Error;
        }
    }

    /// <summary>Checks read access first, so that no destination is removed for an unreadable source.</summary>
    private static async Task RequireReadableAsync(NamespaceCall call, Entry source)
    {
        if (source.Kind == EntryKind.Directory)
            await call.Client.ListAsync(call.Name, cancel: call.Cancel).AnyAsync(call.Cancel);
        else
            await call.Client.OpenReadAsync(call.Name, cancel: call.Cancel);
    }

    private static void SetSuccessStatus(NamespaceCall call, Entry? replaced) =>
        call.Response.StatusCode = replaced is null ? StatusCodes.Status201Created : StatusCodes.Status204NoContent;
}
