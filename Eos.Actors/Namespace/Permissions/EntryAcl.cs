using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;

namespace Eos.Namespace;

/// <summary>The rules that an entry's attributes hold, taken apart.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EntryAcl(RuleSet Sys, RuleSet User, bool EvaluatesUser)
{
    public const string SysKey = "sys.acl";
    public const string UserKey = "user.acl";

    /// <summary>Where it is set, `user.acl` counts.</summary>
    public const string EvaluateKey = "sys.eval.useracl";

    public static readonly EntryAcl None = new(RuleSet.None, RuleSet.None, false);

    public bool IsEmpty => Sys.IsEmpty && (User.IsEmpty || !EvaluatesUser);

    public static EntryAcl Parse(ImmutableSortedDictionary<string, string> attributes)
    {
        if (attributes.IsEmpty)
            return None;
        var sys = attributes.GetValueOrDefault(SysKey, "");
        var user = attributes.GetValueOrDefault(UserKey, "");
        var evaluates = attributes.ContainsKey(EvaluateKey);
        return sys.Length + user.Length == 0 && !evaluates
            ? None
            : new EntryAcl(RuleSet.Parse(sys, false), RuleSet.Parse(user, true), evaluates);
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
