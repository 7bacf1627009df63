using Eos.Api;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>The store's answers with <see cref="ErrorReason.TreeChanged"/>. Their texts are stored.</summary>
internal static class TreeChangedErrors
{
    public static readonly Refused NewSnapshot = new(Errno.Stale, "its tree has a new snapshot");

    public static Refused NewState(TreeState state) => new(Errno.Stale, $"its tree is {state} by now");
}
