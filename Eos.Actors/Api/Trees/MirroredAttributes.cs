using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>
/// Selects the attributes that feeds track and mirrors copy: those that describe an entry or control access. All others
/// are local to a site: layouts, quota, workflows, tape, LRU rules and locks.
/// </summary>
internal static class MirroredAttributes
{
    private static readonly string[] SiteLocalPrefixes =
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
        AttributeKeys.ShareId,
        ObjectAttributes.Notifications,
    ];

    public static bool IsMirrored(string key) =>
        key == AttributeKeys.CreatedFor
        || !SiteLocalPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    public static ImmutableSortedDictionary<string, string> Filter(
        ImmutableSortedDictionary<string, string> attributes
    ) => attributes.RemoveRange(attributes.Keys.Where(key => !IsMirrored(key)));

    public static bool AreEqual(
        ImmutableSortedDictionary<string, string> one,
        ImmutableSortedDictionary<string, string> other
    ) => ReferenceEquals(one, other) || Filter(one).SequenceEqual(Filter(other));

    /// <summary>Combines an entry's site-local attributes with the mirrored attributes of its original.</summary>
    public static ImmutableSortedDictionary<string, string> Merge(
        ImmutableSortedDictionary<string, string> own,
        ImmutableSortedDictionary<string, string> original
    ) => own.RemoveRange(own.Keys.Where(IsMirrored)).SetItems(Filter(original));
}
