using Eos.Api;
using Eos.Client;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Reports who can use a directory and its entries. The gateway makes each decision.</summary>
internal static class ConsoleAccess
{
    /// <summary>An id that stands for any user without a rule of their own. It is above the ids of accounts.</summary>
    private const uint StrangerId = 1 << 30;

    private const int MaxParallelEntries = 8;

    public static async Task DescribeRightsAsync(ConsoleCall call)
    {
        var (visibility, closable) = await SummarizeAsync(call, call["path"]);
        var isReadable = await MayAsync(call.Client, call["path"], Rights.Read, call.Cancel);
        await call.SendRecordsAsync([
            new
            {
                Readable = isReadable,
                Fixed = !isReadable && !await MayRemoveAsync(call, call["path"]),
                Writable = await MayAsync(call.Client, call["path"], Rights.Write, call.Cancel),
                Acl = await AclOfAsync(call, call["path"]),
                Visibility = visibility,
                Closable = closable,
            },
        ]);
    }

    /// <summary>
    /// Responds with a record for the directory, whose name is empty, and one for each entry of a page. An entry is
    /// reported as open or as having an ACL only where it differs from its directory.
    /// </summary>
    public static async Task ListAsync(ConsoleCall call)
    {
        var top = NamespaceCall.Join(call["path"], ""); // The final slash follows a symbolic link.
        var page = await DirectoryPage.ReadAsync(call, top);
        var stranger = StrangerOf(call);
        var names = await call.Dependencies.Names.ReadAsync();
        var self = await call.Client.StatAsync(top, call.Cancel);
        var summary = await SummarizeAsync(call, top);
        var directory = new Access(
            "",
            names.User(self.Attributes.Owner.Uid),
            Readable: true,
            await MayAsync(stranger, top, RightsToRead(self), call.Cancel),
            WithoutTeamRule(await AclOfAsync(call, top)),
            summary.Visibility,
            summary.Closable
        );
        var mayDiffer = !directory.Open && await MayAsync(stranger, top, Rights.Enter, call.Cancel);

        var records = new List<Access> { directory };
        var entries = page.Entries.Where(entry => entry.Kind != EntryKind.Link);
        foreach (var batch in entries.Chunk(MaxParallelEntries))
            records.AddRange(await Task.WhenAll(batch.Select(DescribeAsync)));
        await call.SendRecordsAsync(records);

        async Task<Access> DescribeAsync(Entry entry)
        {
            var path = NamespaceCall.Join(top, entry.Name);
            var acl = entry.Attributes.Extended ? WithoutTeamRule(await AclOfAsync(call, path)) : "";
            var (visibility, closable) = await SummarizeAsync(call, path);
            var isReadable = await MayReadAsync(call.Client, path, entry, call.Cancel);
            return new Access(
                entry.Name,
                names.User(entry.Attributes.Owner.Uid),
                isReadable,
                Open: mayDiffer && await MayAsync(stranger, path, RightsToRead(entry), call.Cancel),
                acl == directory.Acl ? "" : acl,
                visibility,
                closable
            )
            {
                Fixed = !isReadable && !await MayRemoveAsync(call, path),
            };
        }
    }

    /// <summary>Checks an entry of a listing. Only one that may be private costs a request.</summary>
    public static async Task<bool> MayReadAsync(EosClient client, string path, Entry entry, CancellationToken cancel) =>
        (entry is { Kind: EntryKind.File, HasPrivateAcl: false } && !PrivateEntries.IsPrivate(entry.Attributes.Mode))
        || await MayAsync(client, path, RightsToRead(entry), cancel);

    private static async Task<bool> MayAsync(EosClient client, string path, Rights needs, CancellationToken cancel)
    {
        try
        {
            await client.AskAsync<Status>(head => new Look(head, path, needs), cancel);
            return true;
        }
        catch (EosException denied) when (IsDenial(denied))
        {
            return false;
        }
    }

    private static async Task<bool> MayRemoveAsync(ConsoleCall call, string path)
    {
        try
        {
            await call.Client.AskAsync<TreeDone>(head => new RemoveTree(head, path) { IsTrial = true }, call.Cancel);
            return true;
        }
        catch (EosException error) when (!ConsoleLogins.RequiresNewLogin(error))
        {
            return !IsDenial(error);
        }
    }

    private static Rights RightsToRead(Entry entry) =>
        entry.Kind == EntryKind.Directory ? Rights.Read | Rights.Enter : Rights.Read;

    private static EosClient StrangerOf(ConsoleCall call)
    {
        var root = CallerResolver.RootClient(call.Dependencies.Node(), ConsoleLogins.App);
        return root.As(root.Claim with { RoleUid = StrangerId, RoleGid = StrangerId });
    }

    private static async Task<string> AclOfAsync(ConsoleCall call, string path)
    {
        try
        {
            var acl = await call.Client.AclAsync(path, call.Cancel);
            return $"{acl.Sys},{acl.User}".Trim(',');
        }
        catch (EosException denied) when (IsDenial(denied))
        {
            return "";
        }
    }

    /// <summary>Removes the rule that every team's directory has, which only lets the members issue tokens.</summary>
    private static string WithoutTeamRule(string acl) =>
        string.Join(',', acl.Split(',').Where(rule => rule.Split(':') is not ["g", _, "t"]));

    private static async Task<(string Visibility, bool Closable)> SummarizeAsync(ConsoleCall call, string path)
    {
        try
        {
            var options = NoOptions.Add("summary", "");
            var report = await call.Client.AdministerAsync("permissions", "who", [path], options, call.Cancel);
            return (report.Lines[0], report.Records[0]["closable"] == "yes");
        }
        catch (EosException error) when (IsDenial(error) || error.Why is Errno.Invalid or Errno.NotSupported)
        {
            return ("", false); // The caller may not ask, or the entry has no summary.
        }
    }

    private static bool IsDenial(EosException error) =>
        error.Why is Errno.AccessDenied or Errno.NotPermitted or Errno.NoEntry or Errno.ReadOnly;

    /// <param name="Readable">Whether the caller can read the entry.</param>
    /// <param name="Open">Whether every user can read it.</param>
    /// <param name="Visibility">The summary of <c>permissions who</c>, or empty if the caller gets none.</param>
    /// <param name="Closable">Whether making it private is allowed, and would change something.</param>
    private sealed record Access(
        string Name,
        string User,
        bool Readable,
        bool Open,
        string Acl,
        string Visibility,
        bool Closable
    )
    {
        /// <summary>Whether the caller can neither read nor remove the entry, as a colleague's private one.</summary>
        public bool Fixed { get; init; }
    }
}
