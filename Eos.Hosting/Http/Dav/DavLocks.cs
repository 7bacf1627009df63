using System.Collections.Immutable;
using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Host.Http.DavXml;

namespace Eos.Host.Http;

/// <summary>Handles LOCK, UNLOCK and the If header. <see cref="DavRules"/> enforces the locks.</summary>
internal static class DavLocks
{
    /// <summary>The max number of directories under a deep lock, which is stored on each of them.</summary>
    public const int MaxDirectories = 1000;

    private const int MaxOwnerLength = 2048;

    private static long Now => SystemClock.Instance.Now.Seconds;

    public static IEnumerable<WriteLock> ActiveLocksIn(IReadOnlyDictionary<string, string> attributes) =>
        WriteLock.In(attributes, Now);

    /// <summary>Returns an entry's attributes, or none if it does not exist or access is denied.</summary>
    public static async Task<ImmutableSortedDictionary<string, string>> AttributesAsync(NamespaceCall call, string path)
    {
        try
        {
            return await call.Client.AttributesAsync(path, call.Cancel);
        }
        catch (EosException none)
            when (none.Why is Errno.NoEntry or Errno.NotADirectory or Errno.AccessDenied or Errno.NotPermitted)
        {
            return NoOptions;
        }
    }

    /// <summary>Returns the locks that cover all entries of a directory.</summary>
    public static async Task<IReadOnlyList<WriteLock>> DeepLocksOfAsync(NamespaceCall call, string directory) =>
        [.. ActiveLocksIn(await AttributesAsync(call, directory)).Where(held => held.IsDeep)];

    /// <summary>Evaluates the If header. Fails with ESTALE if it has lists and none is satisfied.</summary>
    public static async Task CheckAsync(NamespaceCall call, IfHeader header)
    {
        foreach (var list in header.Lists)
        {
            var path = list.Path is null
                ? call.Name
                : await DavTopFolder.ResolveHeaderAsync(call, list.Path, isReplaced: false);
            var entry = await call.FindAsync(path);
            var locks = await OwnAndParentLocksAsync(call, path);
            if (list.IsSatisfied(entry is null ? null : FileHeaders.Tag(entry), [.. locks.Select(held => held.Id)]))
                return;
        }

        if (!header.Lists.IsEmpty)
            throw new EosException(Errno.Stale, "no condition of the If header is satisfied");
    }

    /// <summary>Checks locks for a move or removal, because the parent directory does not have them.</summary>
    /// <returns>The entry's locks. If there are any, the request must submit one.</returns>
    public static async Task<IReadOnlyList<WriteLock>> RequireLockTokenAsync(NamespaceCall call, string path)
    {
        var locks = ActiveLocksIn(await AttributesAsync(call, path)).ToList();
        if (locks.Count == 0)
            return locks;
        var uid = await call.UidAsync();
        if (locks.Exists(held => IsSubmitted(call, held) && (uid == held.Uid || uid == 0)))
            return locks;
        throw DavRules.Locked(locks[0]).At(path).ToException();
    }

    public static async Task LockAsync(NamespaceCall call)
    {
        var entry = await call.FindAsync(call.Name);
        var wanted = await ReadAsync(call, "lockinfo");
        var expires = Now + DavHeaders.LockTimeoutSeconds(call.Request);
        if (wanted is null)
        {
            await SendLockAsync(call, StatusCodes.Status200OK, await RefreshAsync(call, expires));
            return;
        }

        var fresh = ParseLockInfo(call, wanted, expires);
        if (entry is null)
            await CreateAsync(call);
        var tree =
            entry?.Kind == EntryKind.Directory && fresh.IsDeep
                ? await WalkAsync(call, call.Name, fresh, isNew: true)
                : [call.Name];
        await AcquireAsync(call, tree, fresh);
        call.Response.Headers["Lock-Token"] = $"<{DavHeaders.TokenOf(fresh)}>";
        await SendLockAsync(call, entry is null ? StatusCodes.Status201Created : StatusCodes.Status200OK, fresh);
    }

    public static async Task UnlockAsync(NamespaceCall call)
    {
        var token = call.Request.Headers["Lock-Token"].ToString();
        if (token.Length == 0)
            throw new EosException(Errno.Invalid, "UNLOCK needs a Lock-Token");
        var held = (await CoveringLocksAsync(call, call.Name)).FirstOrDefault(one =>
            one.Id == DavHeaders.LockIdOf(token)
        )
            ?? throw new HttpStatusException(
                StatusCodes.Status409Conflict,
                Errno.NoData,
                $"{call.Name} has no such lock"
            );
        await ReleaseAsync(call, RootOf(call, held), held);
        call.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Extends a deep lock to a tree that was moved under it.</summary>
    public static async Task ExtendAsync(NamespaceCall call, string top, WriteLock held) =>
        await AcquireAsync(call, await WalkAsync(call, top, held, isNew: true), held);

    /// <summary>Unlocks an entry and its descendants. The top comes last, so that a failure can be retried.</summary>
    public static async Task ReleaseAsync(NamespaceCall call, string top, WriteLock held)
    {
        foreach (var path in Enumerable.Reverse(await TreeOfAsync(call, top, held)))
            await SetAsync(call, path, held.Key, "", call.Cancel);
    }

    public static XElement Discovery(NamespaceCall call, IEnumerable<WriteLock> locks) =>
        new(
            Dav + "lockdiscovery",
            locks.Select(held => new XElement(
                Dav + "activelock",
                ScopeAndType(held.IsShared ? "shared" : "exclusive"),
                new XElement(Dav + "depth", held.IsDeep ? "infinity" : "0"),
                held.Owner.Length > 0 ? ParseStored(held.Owner) : null,
                new XElement(Dav + "timeout", $"Second-{Math.Max(0, held.Expires - Now)}"),
                new XElement(Dav + "locktoken", new XElement(Dav + "href", Printable(DavHeaders.TokenOf(held)))),
                new XElement(Dav + "lockroot", Href(call.UrlOf(held.Root)))
            ))
        );

    public static XElement[] ScopeAndType(string scope) =>
        [new(Dav + "lockscope", new XElement(Dav + scope)), new(Dav + "locktype", new XElement(Dav + "write"))];

    /// <summary>Sends the lock as it is stored, because the directory may have granted less time.</summary>
    private static async Task SendLockAsync(NamespaceCall call, int status, WriteLock wanted)
    {
        var held = (await CoveringLocksAsync(call, call.Name)).FirstOrDefault(one => one.Id == wanted.Id, wanted);
        await SendXmlAsync(call, status, "prop", new[] { Discovery(call, [held]) }.ToAsyncEnumerable());
    }

    private static WriteLock ParseLockInfo(NamespaceCall call, XElement wanted, long expires)
    {
        var scope = wanted.Elements(Dav + "lockscope").Elements().FirstOrDefault()?.Name;
        var owner = wanted.Element(Dav + "owner") is { } element ? TextOf(element) : "";
        var depth = DavHeaders.Depth(call.Request);
        if (scope != Dav + "shared" && scope != Dav + "exclusive")
            throw new EosException(Errno.Invalid, "the lock scope must be exclusive or shared");
        if (depth == 1 || owner.Length > MaxOwnerLength)
            throw new EosException(
                Errno.Invalid,
                $"a lock must have depth 0 or infinity, and an owner of at most {MaxOwnerLength} characters"
            );
        return new WriteLock($"{Guid.NewGuid()}", expires, scope == Dav + "shared", depth != 0, call.Name, owner);
    }

    /// <summary>Creates the empty file that results from locking a name that does not exist.</summary>
    private static async Task CreateAsync(NamespaceCall call)
    {
        try
        {
            await call.Client.TouchAsync(call.Name, cancel: call.Cancel);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            throw HttpStatusException.MissingParent(missing);
        }
    }

    /// <summary>Locks all paths or none. A lock that can't be rolled back after a failure expires.</summary>
    private static async Task AcquireAsync(NamespaceCall call, List<string> paths, WriteLock fresh)
    {
        var taken = 0;
        try
        {
            for (; taken < paths.Count; taken++)
                await SetAsync(call, paths[taken], fresh.Key, fresh.Text, call.Cancel);
        }
        catch (Exception failure) when (failure is EosException or OperationCanceledException)
        {
            foreach (var path in paths.Take(taken))
                await SetAsync(call, path, fresh.Key, "", CancellationToken.None);
            throw;
        }
    }

    private static async Task<WriteLock> RefreshAsync(NamespaceCall call, long expires)
    {
        var held = (await CoveringLocksAsync(call, call.Name)).FirstOrDefault(one => IsSubmitted(call, one))
            ?? throw new EosException(Errno.Stale, $"the If header names no lock on {call.Name}");
        var longer = held with { Expires = expires };
        foreach (var path in await TreeOfAsync(call, RootOf(call, held), held))
            await SetAsync(call, path, longer.Key, longer.Text, call.Cancel);
        return longer;
    }

    private static Task SetAsync(NamespaceCall call, string path, string key, string value, CancellationToken cancel) =>
        call.Client.SetAttributesAsync(path, [new(key, value)], cancel: cancel);

    public static bool IsSubmitted(NamespaceCall call, WriteLock held) =>
        call.Client.Claim.LockIds.Split(' ').Contains(held.Id);

    /// <summary>Returns the lock's root, or the request path if an ancestor has been renamed since.</summary>
    private static string RootOf(NamespaceCall call, WriteLock held) =>
        NamespaceCall.IsWithin(call.Name, held.Root) ? held.Root : call.Name;

    private static async Task<IEnumerable<WriteLock>> CoveringLocksAsync(NamespaceCall call, string path) =>
        ActiveLocksIn(await AttributesAsync(call, path))
            .Concat(await DeepLocksOfAsync(call, NamespaceCall.ParentOf(path)));

    /// <summary>Returns the locks of an entry and its parent; clients name both to create or remove it.</summary>
    private static async Task<IEnumerable<WriteLock>> OwnAndParentLocksAsync(NamespaceCall call, string path) =>
        ActiveLocksIn(await AttributesAsync(call, path))
            .Concat(ActiveLocksIn(await AttributesAsync(call, NamespaceCall.ParentOf(path))));

    private static async Task<List<string>> TreeOfAsync(NamespaceCall call, string top, WriteLock held) =>
        held.IsDeep && await call.FindAsync(top) is { Kind: EntryKind.Directory }
            ? await WalkAsync(call, top, held, isNew: false)
            : [top];

    /// <summary>
    /// Returns the entries that store a deep lock: the directories, parents first, and then the files with hard links,
    /// which can also be written through names outside the tree.
    /// </summary>
    /// <param name="isNew">Whether the lock is being acquired, so that it may conflict with the locks of files.</param>
    private static async Task<List<string>> WalkAsync(NamespaceCall call, string top, WriteLock held, bool isNew)
    {
        List<string> directories = [top],
            files = [];
        for (var next = 0; next < directories.Count; next++)
        {
            await foreach (var entry in call.Client.ListAsync(directories[next], true, call.Cancel))
            {
                var path = NamespaceCall.Join(directories[next], entry.Name);
                if (entry.Kind == EntryKind.Directory && EntryRoles.OfName(entry.Name) != EntryRole.VersionDirectory)
                    directories.Add(path);
                else if (entry.Kind == EntryKind.File && await StoresLockAsync(call, path, entry, held, isNew))
                    files.Add(path);
                if (isNew && directories.Count > MaxDirectories)
                    throw new EosException(Errno.NoSpace, $"a lock can cover at most {MaxDirectories} directories");
            }
        }

        return [.. directories, .. files];
    }

    /// <summary>Checks whether a file stores a deep lock, or will. A user locks only files that it may write.</summary>
    private static async Task<bool> StoresLockAsync(
        NamespaceCall call,
        string path,
        Entry file,
        WriteLock held,
        bool isNew
    )
    {
        var locks = file.Attributes is { Extended: true }
            ? ActiveLocksIn(await AttributesAsync(call, path)).ToList()
            : [];
        if (!isNew)
            return locks.Exists(one => one.Id == held.Id);
        if (locks.Find(one => one.Id != held.Id && (!one.IsShared || !held.IsShared)) is { } conflict)
            throw DavRules.Locked(conflict).At(path).ToException();
        if (file.OtherLinks == 0)
            return false;
        try
        {
            await call.Client.AskAsync<Status>(
                head => new MountProtocol.Look(head, path, MountProtocol.Rights.Write),
                call.Cancel
            );
            return true;
        }
        catch (EosException denied) when (denied.Why is Errno.AccessDenied or Errno.NoEntry)
        {
            return false;
        }
    }
}
