using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements the parts of <c>user set</c> and <c>user show</c> that concern the quota of a home.</summary>
internal static class HomeLimits
{
    public static bool AreGiven(AdminFacts f) => f.Has("quota") || f.Has("files");

    /// <param name="first">The rest of the command, which runs before the limits change.</param>
    public static AdminVerdict Set(AdminFacts f, bool isPreview, AdminVerdict? first = null)
    {
        if (!AreGiven(f))
            return LimitPreviewOperation.Start(f, _ => Task.CompletedTask);
        if (f.Users.Accounts.User(f.Word(0)) is not { Home.Length: > 0 } user)
            return Refuse(Errno.NoEntry, $"no user with a home is named '{f.Word(0)}'; 'eos user ls' lists the users");

        var (volume, files) = (Parse("quota"), Parse("files"));
        if (volume == 0 || files == 0)
            return Refuse(Errno.Invalid, AccountOperation.InvalidLimits);

        return WithNode(f, user, (node, _) =>
        {
            var subject = SubjectOf(user, node);
            return isPreview
                ? LimitPreviewOperation.Start(f with { Who = RecycleBin.Keeper }, preview =>
                    preview.AddLimitsAsync(user.Home, subject, volume, files, Caller.Root)
                )
                : Run(facts => new SetOperation(f, user, (subject, volume, files), first ?? Say(), facts));
        });

        ulong? Parse(string option) => f.Has(option) ? ByteCount.Parse(f.Option(option)) ?? 0 : null;
    }

    /// <summary>Shows a user's record, with the limits of the home if the caller may see them.</summary>
    public static AdminVerdict Show(AdminFacts f, Account user, AdminRecord record)
    {
        if (user.Home.Length == 0 || !(f.Who.IsSudoer || f.Who.Uid == user.Uid) || f.Who.Caller.Token is not null)
            return Rows([record], LinesOf(record));

        return WithNode(f, user, (node, buckets) =>
        {
            var subject = SubjectOf(user, node);
            if (node?.Book.Limits.GetValueOrDefault(subject) is not { } limit)
                return Rows([record], LinesOf(record));

            var usage = node.Book.UsageOf(subject, node.Usage, [.. buckets]);
            var used = usage.Physical + HistoryUse.ExcessOf(node.Book, subject);
            var volume = limit.Volume > 0 ? ByteCount.Format(limit.Volume) : "unlimited";
            return Rows(
                [
                    record
                        .Add("quota", limit.Volume)
                        .Add("used", used)
                        .Add("maxfiles", limit.Inodes)
                        .Add("files", usage.Files),
                ],
                [
                    .. LinesOf(record),
                    LineOf("quota", $"{volume}, of which {ByteCount.Format(used)} is used, counting all replicas"),
                    LineOf("files", limit.Inodes > 0 ? $"{usage.Files} of {limit.Inodes}" : $"{usage.Files}"),
                ]
            );
        });
    }

    private static IEnumerable<string> LinesOf(AdminRecord record) =>
        record.Pairs.Select(pair => LineOf(pair.Key, pair.Value));

    private static string LineOf(string key, string value) => $"{key + ':', -7} {value}".TrimEnd();

    /// <summary>A limit for the user or the group takes the place of the project's.</summary>
    private static QuotaSubject SubjectOf(Account user, QuotaProtocol.QuotaRead? node) =>
        QuotaRules
            .SubjectsOf(node?.Book ?? QuotaNode.Empty, new(user.Uid, user.Gid))
            .FirstOrDefault(QuotaSubject.Project);

    /// <summary>Reads the home's quota node, which may be null, and the usage in buckets. Then decides.</summary>
    private static AdminVerdict WithNode(
        AdminFacts f,
        Account user,
        Func<QuotaProtocol.QuotaRead?, IReadOnlyList<OwnerUsage>, AdminVerdict> decide
    ) => Run(facts => new ReadOperation(f, HistoryHolder.Of(user), decide, facts));

    private sealed class ReadOperation(
        AdminFacts admin,
        HistoryHolder home,
        Func<QuotaProtocol.QuotaRead?, IReadOnlyList<OwnerUsage>, AdminVerdict> decide,
        OperationFacts facts
    ) : Operation(admin.Request.Head, admin.Who, facts)
    {
        protected override async Task<IFinal> RunAsync()
        {
            var meter = new BinMeter(Facts, Context);
            var verdict = decide(await meter.ReadNodeAsync(home), await meter.ReadBucketsAsync(home));
            return await new AdminOperation(admin.Request, verdict, Who, Facts).RunAsync(Context);
        }
    }

    private sealed class SetOperation(
        AdminFacts admin,
        Account user,
        (QuotaSubject Subject, ulong? Volume, ulong? Files) limits,
        AdminVerdict first,
        OperationFacts facts
    ) : Operation(admin.Request.Head, admin.Who, facts)
    {
        protected override async Task<IFinal> RunAsync()
        {
            var answer = await new AdminOperation(admin.Request, first, Who, Facts).RunAsync(Context);
            if (answer is not Report report)
                return answer;

            return await new QuotaChangeOperation(
                admin.Request,
                RecycleBin.Keeper,
                user.Home,
                (home, call) =>
                    new QuotaProtocol.SetQuota(home, call, limits.Subject, limits.Volume, limits.Files, false)
                    {
                        Enforces = true,
                    },
                _ => [.. report.Lines, $"success: set the quota of {user.Name}"],
                Facts
            ).RunAsync(Context);
        }
    }
}
