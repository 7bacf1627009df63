using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>How large a capability lets a file grow.</summary>
internal static class SizeLimits
{
    /// <exception cref="EosException">EFBIG, EDQUOT.</exception>
    public static void Check(Capability capability, ulong size)
    {
        if (capability.Content.MaxSize is > 0 and var max && size > max)
            throw new EosException(Errno.FileTooLarge, $"at most {max} bytes are allowed here");
        if (size > capability.Allowed)
            throw new EosException(
                Errno.QuotaExceeded,
                $"{size} bytes: the quota of the file's owner leaves {capability.Allowed}"
            );
    }
}
