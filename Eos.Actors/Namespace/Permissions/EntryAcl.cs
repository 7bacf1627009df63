using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;

namespace Eos.Namespace;

/// <summary>The rules that an entry's attributes hold, taken apart.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EntryAcl(RuleSet Sys, RuleSet User, bool EvaluatesUser)
{
    public const string SysKey = AttributeKeys.SysAcl;
    public const string UserKey = AttributeKeys.UserAcl;

    /// <summary>Where it is set, `user.acl` counts.</summary>
    public const string EvaluateKey = "sys.eval.useracl";

    /// <summary>With whom an owner shares where `user.acl` does not count. It counts beside all other rules.</summary>
    internal const string OwnerKey = AttributeKeys.OwnerAcl;

    public static readonly EntryAcl None = new(RuleSet.None, RuleSet.None, false);

    /// <summary>The rules of <see cref="OwnerKey"/>.</summary>
    internal RuleSet Shared { get; init; } = RuleSet.None;

    public bool IsEmpty => Sys.IsEmpty && Shared.IsEmpty && (User.IsEmpty || !EvaluatesUser);

    public static EntryAcl Parse(ImmutableSortedDictionary<string, string> attributes)
    {
        if (attributes.IsEmpty)
            return None;
        var sys = attributes.GetValueOrDefault(SysKey, "");
        var user = attributes.GetValueOrDefault(UserKey, "");
        var evaluates = attributes.ContainsKey(EvaluateKey);
        var shared = attributes.GetValueOrDefault(OwnerKey, "");
        return sys.Length + user.Length + shared.Length == 0 && !evaluates
            ? None
            : new EntryAcl(RuleSet.Parse(sys, false), RuleSet.Parse(user, true), evaluates)
            {
                Shared = RuleSet.Parse(shared, true),
            };
    }
}

/// <summary>The rules of a directory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryAcl
{
    extension(DirectoryRecord directory)
    {
        /// <summary>The rules of its attributes, taken apart once: they are wanted at every create.</summary>
        public EntryAcl Acl => directory.Derive(EntryAcl.Parse);
    }
}
