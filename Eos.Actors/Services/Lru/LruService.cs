using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;

namespace Eos.Services;

/// <summary>
/// Removes and converts files and removes empty directories according to the <c>sys.lru.*</c> directory attributes.
/// Also applies bucket lifecycle rules while <see cref="LifecycleService"/> is off.
/// </summary>
internal sealed class LruService : IService
{
    /// <summary>Directories down to this depth (<c>/eos/INSTANCE</c>) are never removed.</summary>
    private const int TopDepth = 2;

    private (WalkedDirectory? Directory, LruPolicy? Policy) _last;

    public string Name => RunnerProtocol.Lru;

    public bool IsOn(ServiceContext facts) => facts.View.Configuration.IsOn(LayoutPolicy.DefaultSpace, Name);

    public int MaxConcurrency(ServiceContext facts) => facts.Number("lru.ntx");

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var interval = TimeSpan.FromSeconds(facts.Number(LayoutPolicy.DefaultSpace, "lru.interval"));
        return
        [
            new("walk", new FileSource.Walk(WalkTarget.Rules), interval, (item, now, _) => Plan(item, now))
            {
                IsPersistent = true,
            },
        ];
    }

    /// <summary>Checks whether no rule may act in a directory, as in a read-only mirror.</summary>
    public static bool IsSpared(WalkedDirectory directory, ServiceContext facts) =>
        directory.Path.IsRoot
        || facts.View.Configuration.Trees.GetValueOrDefault(directory.Record.Tree) is { State: not TreeState.Writable }
        || LruJob.IsExempt(directory.Path, facts.Settings.Instance);

    private Job? Plan(SourceItem item, ServiceContext facts)
    {
        var directory = item.Walked!;
        if (!ReferenceEquals(_last.Directory, directory))
            _last = (directory, IsSpared(directory, facts) ? null : LruRules.Parse(directory.Attributes));

        if (_last.Policy is not { } policy)
            return null;
        if (item.Entry is { } entry)
            return PlanFile(item, entry, policy, facts.Now);
        return PlanDirectory(directory, policy, facts.Now)
            ?? (LifecycleService.IsEnabled(facts) ? null : LifecycleService.PlanBucket(directory));
    }

    private static Job? PlanDirectory(WalkedDirectory directory, LruPolicy policy, Instant now)
    {
        if (policy.Fault is { } fault)
            return ReportInvalidRule(directory, fault);
        if (directory.Record.IsQuotaNode)
            return policy.Watermarks is { } marks
                ? new Job($"keep {directory.Path} below its watermark", start => new WatermarkJob(
                    directory,
                    marks,
                    start
                ))
                : null;

        var isExpired =
            directory is { IsEmpty: true, Path.Names.Length: > TopDepth }
            && now - directory.Record.Times.Changed > policy.EmptyAge;
        return isExpired ? new Job($"remove {directory.Path}", start => new EmptyDirectoryJob(directory, start)) : null;
    }

    private static Job? PlanFile(SourceItem item, FileEntry entry, LruPolicy policy, Instant now)
    {
        var role = EntryRoles.OfFile(EntryRoles.OfName(item.Walked!.Path.Name), entry.Name, entry.File);
        var visible = entry with { Name = EntryRoles.VisibleName(entry.Name) };
        if (role == EntryRole.HardLink)
            return policy.Expiries.Any(rule => rule.Names.IsMatch(entry.Name) && now - entry.File.Times.Born > rule.Age)
                ? new Job("remove", start => new HardLinkExpiryJob(item, policy, start))
                : null;
        if (role.IsCurrent() && policy.Expiries.Any(rule => rule.Matches(visible, now)))
            return new Job("remove", start => new ExpiryJob(item, start));
        if (
            entry.File.Content.Locations.IsEmpty
            || policy.Conversions.FirstOrDefault(rule => rule.Matches(entry, now)) is not { } match
        )
            return null;

        var attributes = item.Walked!.Attributes;
        var key = Conversion.RulePrefix + match.Pattern;
        if (!attributes.TryGetValue(key, out var rule))
            return ReportInvalidRule(item.Walked, new Refusal(Errno.Invalid, $"{key} is not set"));

        string[] spaceKeys = [LruRules.Prefix + "conversion.space", "sys.forced.space", "user.forced.space"];
        var space = spaceKeys
            .Select(name => attributes.GetValueOrDefault(name))
            .FirstOrDefault(name => name is not null)
            ?? "";
        var (conversion, refusal) = Conversion.ParseRule(rule, space, entry.File.Content.Layout);
        if (conversion is null)
            return ReportInvalidRule(item.Walked, refusal!);
        return conversion.Layout == entry.File.Content.Layout
            ? null
            : new Job(conversion.TextFor(item.File), start => new ConversionJob(item, conversion, start));
    }

    private static Job ReportInvalidRule(WalkedDirectory directory, Refusal why) =>
        new("read the rules", start => new FaultyRuleJob(directory.Path, why, start));
}
