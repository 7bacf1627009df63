namespace Eos.Api;

/// <summary>
/// The bits set-user-ID and set-group-ID, which only mounts set and show. They are stored beside the mode, whose same
/// bits tell whether a directory passes on its attributes.
/// </summary>
internal static class SetIds
{
    public const uint User = 0x800,
        Group = 0x400,
        Both = User | Group;
}
