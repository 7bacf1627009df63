using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Enforces the max file size and the quota that a capability specifies.</summary>
internal static class SizeLimits
{
    /// <exception cref="EosException">EFBIG above the max size, EDQUOT above the quota.</exception>
    public static void Check(Capability capability, ulong size)
    {
        if (capability.Content.MaxSize is > 0 and var max && size > max)
            throw new EosException(Errno.FileTooLarge, $"the file exceeds the max size of {max} bytes");
        if (size > capability.Allowed)
            throw new EosException(
                Errno.QuotaExceeded,
                $"a size of {size} bytes exceeds the remaining quota of the file's owner, {capability.Allowed} bytes"
            );
    }
}
