namespace Eos.Kv;

/// <summary>Estimates the memory that a command's reply needs, before the command runs.</summary>
internal static class ReplySizeEstimator
{
    private const long MaxValueReply = KvLimits.MaxValue + 256;

    /// <summary>The read commands whose reply holds at most one value.</summary>
    private static readonly HashSet<string> SingleValueReads = new(StringComparer.Ordinal)
    {
        "get",
        "strlen",
        "exists",
        "type",
        "hget",
        "hexists",
        "hlen",
        "sismember",
        "scard",
        "deque-len",
        "lhget",
        "lhget-with-fallback",
        "lhlen",
        "vhlen",
        "config-get",
        "clock-get",
    };

    /// <summary>The write commands whose reply is more than a status or a number.</summary>
    private static readonly HashSet<string> WritesReturningValues = new(StringComparer.Ordinal)
    {
        "deque-pop-front",
        "deque-pop-back",
        "lease-get",
        "lease-acquire",
    };

    /// <summary>Returns the max size of the reply in bytes, or 0 if the size is negligible.</summary>
    public static long EstimateReply(string name, Access access) =>
        access == Access.Write
            ? WritesReturningValues.Contains(name)
                ? MaxValueReply
                : 0
            : SingleValueReads.Contains(name)
                ? MaxValueReply
                : KvLimits.MaxReplies;
}
