using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>
/// Selects the attributes that feeds track and mirrors copy: those that describe an entry or control access. All others
/// are local to a site: layouts, quota, workflows, tape, LRU rules and locks.
/// </summary>
internal static class MirroredAttributes
{
    private static readonly string[] OfSite =
    [
        "sys.action",
        "sys.app.lock",
        "sys.archive.",
        "sys.attr.link",
        "sys.audit",
        "sys.clone",
        "sys.conversion.",
        "sys.cta.",
        "sys.dav.lock.",
        "sys.eos.",
        "sys.force.atime",
        "sys.forced.",
        "sys.lru.",
        "sys.mirror.",
        "sys.proc",
        "sys.quota.",
        "sys.recycle",
        "sys.redirect.",
        "sys.retrieve.",
        "sys.stage.",
        "sys.stall.",
        "sys.tmp.",
        "sys.wfe.",
        "sys.workflow.",
        "user.forced.",
        "user.stall.",
        ObjectAttributes.Notifications,
    ];

    public static bool Has(string key) => !OfSite.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    public static ImmutableSortedDictionary<string, string> In(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.RemoveRange(attributes.Keys.Where(key => !Has(key)));

    public static bool AreEqual(
        ImmutableSortedDictionary<string, string> one,
        ImmutableSortedDictionary<string, string> other
    ) => ReferenceEquals(one, other) || In(one).SequenceEqual(In(other));

    /// <summary>Combines an entry's site-local attributes with the mirrored attributes of its original.</summary>
    public static ImmutableSortedDictionary<string, string> Merge(
        ImmutableSortedDictionary<string, string> own,
        ImmutableSortedDictionary<string, string> original
    ) => own.RemoveRange(own.Keys.Where(Has)).SetItems(In(original));
}
