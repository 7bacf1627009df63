using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// The instance's default number of replicas. It is stored when the instance is created or its upgrade is finished,
/// and only <c>config replicas</c> changes it.
/// </summary>
/// <param name="IsInherited">
/// Whether an earlier release has set the number. Such an instance stores one replica while it has one node.
/// </param>
internal readonly record struct DefaultReplicas(int Count, bool IsInherited)
{
    public const string Section = "replicas";

    /// <summary>The number of a new instance, unless <c>eos.gateway.replicas</c> gives another.</summary>
    public const int OfNewInstance = 2;

    /// <summary>The key of the default space that is <c>on</c> if an earlier release has chosen two replicas.</summary>
    public const string RedundantKey = "redundant";

    /// <summary>The key of the time, in Unix seconds, since which files with one replica are being raised.</summary>
    public const string RaisingKey = "raising";

    private const string CountKey = "count",
        InheritedKey = "inherited";

    /// <summary>Returns the stored number, or null if the instance has none yet.</summary>
    public static DefaultReplicas? Read(InstanceState instance) =>
        Digits.TryParse(instance[Section, CountKey], out int count) && count is >= 1 and <= CodedLayout.MaxStripes
            ? new(count, instance[Section, InheritedKey] is not null)
            : null;

    /// <summary>Checks whether a key of the whole configuration decides the number, and so survives a reset.</summary>
    public static bool IsKept(string key) =>
        InstanceRows.Split(key).Section == Section || key.EndsWith($"#{RedundantKey}", StringComparison.Ordinal);

    public Revision AddTo(Revision revision) =>
        revision.And(Section, CountKey, $"{Count}").And(Section, InheritedKey, IsInherited ? "on" : null);
}
