using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>The event that a mount reports for an open file. New values may only be appended.</summary>
internal enum HoldKind
{
    /// <summary>A client is opening the file, so another mount's delegation must end.</summary>
    Recall = 0,

    /// <summary>Like <see cref="Recall"/>, but also retains the file's data until the first renewal.</summary>
    Open = 1,

    /// <summary>The file is still open. This also extends the mount's delegation.</summary>
    Renew = 2,

    /// <summary>The mount requests a delegation in order to buffer writes.</summary>
    Delegate = 3,

    /// <summary>The mount returns its delegation.</summary>
    Return = 4,

    /// <summary>The mount no longer has the file open.</summary>
    Close = 5,

    /// <summary>The mount requests a delegation of a shared file, to keep the parts of an append together.</summary>
    Reserve = 6,
}

/// <summary>Identifies an open file in a request, so that neither its name nor its permissions matter.</summary>
/// <param name="Ticket">The ticket from <see cref="HoldProtocol.FileHeld"/>. An invalid ticket is ignored.</param>
/// <param name="File">The last known id of the file.</param>
internal sealed record OpenHandle(string Ticket, FileId File)
{
    public static readonly Shape<OpenHandle> Codec = new(
        "open-handle",
        (v, w) =>
        {
            w.Text(1, v.Ticket);
            w.UInt(2, v.File.Value);
            w.Part(3, FileSettings.Codec, v.Settings);
            w.Text(4, v.Unwritten);
            w.Flag(5, v.IsFirstUpload);
        },
        r => new OpenHandle(r.Text(1), new FileId(r.UInt(2)))
        {
            Settings = r.OptionalPart(3, FileSettings.Codec),
            Unwritten = r.Text(4),
            IsFirstUpload = r.Flag(5),
        }
    );

    /// <summary>The settings that an upload applies at commit if the caller may change the mode, or null.</summary>
    public FileSettings? Settings { get; init; }

    /// <summary>The ranges that an upload zero-fills or an update skips, in <see cref="Holes"/> format.</summary>
    public string Unwritten { get; init; } = "";

    /// <summary>Whether the mount created the file and has sent no data, so the upload may reuse its id.</summary>
    public bool IsFirstUpload { get; init; }
}

/// <summary>The attributes that a program set while writing a new file. Null values stay unchanged.</summary>
internal sealed record FileSettings(uint? Mode, Instant? Accessed)
{
    public static readonly Shape<FileSettings> Codec = new(
        "file-settings",
        (v, w) =>
        {
            w.Optional(1, v.Mode);
            w.Optional(2, (ulong?)v.Accessed?.Nanoseconds);
        },
        r => new FileSettings((uint?)r.Optional(1), TimeOf(r, 2))
    );

    public FileRecord ApplyTo(FileRecord file) =>
        file with
        {
            Mode = (Mode & Modes.Permissions) ?? file.Mode,
            Accessed = Accessed ?? file.Accessed,
        };
}

/// <summary>The requests with which mounts maintain a file's <see cref="OpenState"/>. Requires format 5.</summary>
internal static class HoldProtocol
{
    /// <summary>Returns <see cref="FileHeld"/>, ESTALE if the file is gone, or EIO if the mount is fenced.</summary>
    /// <param name="Needs">The rights to check, unless the request's ticket already grants them.</param>
    /// <param name="HasChanges">Whether the mount has buffered changes. If not, its fence is lifted.</param>
    public sealed record HoldFile(Head Head, string Path, ulong Inode, HoldKind Kind, Rights Needs, bool HasChanges)
        : ILook,
            IPathRequest
    {
        string IRequest.Command => "HoldFile";
    }

    /// <param name="Ticket">Proves in later requests that the caller has opened the file.</param>
    /// <param name="Rights">The rights that the ticket grants. Other rights are checked on each request.</param>
    public sealed record FileHeld(OpId Op, Entry Entry, string Ticket, Rights Rights) : IFinal
    {
        public bool IsDelegated { get; init; }

        /// <summary>The max file size that the owner's quota allows, or null if unlimited or not queried.</summary>
        public ulong? MaxSize { get; init; }

        /// <summary>The file size up to which the ticket guarantees a commit, or null if not applicable.</summary>
        public ulong? Granted { get; init; }

        /// <summary>Whether replaced data is kept as a version and so counts toward both size limits.</summary>
        public bool KeepsVersions { get; init; }

        /// <summary>Whether the caller may send <see cref="FileSettings"/> with an upload.</summary>
        public bool TakesSettings { get; init; }

        /// <summary>Whether the path in the request no longer leads to the file.</summary>
        public bool HasMoved { get; init; }

        /// <summary>Whether the file was removed or replaced and can only be read.</summary>
        public bool IsRemoved { get; init; }
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<HoldFile>(
                "gw.hold-file",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.UInt(3, m.Inode);
                    w.UInt(4, (ulong)m.Kind);
                    w.UInt(5, (ulong)m.Needs);
                    w.Flag(6, m.HasChanges);
                },
                r => new HoldFile(
                    GatewayWire.HeadOf(r),
                    r.Text(2),
                    r.UInt(3),
                    (HoldKind)r.UInt(4),
                    (Rights)r.UInt(5),
                    r.Flag(6)
                )
            ),
            GatewayWire.Reply<FileHeld>(
                "gw.file-held",
                (m, w) =>
                {
                    w.Part(2, ListingWire.Codec, m.Entry);
                    w.Text(3, m.Ticket);
                    w.UInt(4, (ulong)m.Rights);
                    w.Flag(5, m.IsDelegated);
                    w.Optional(6, m.MaxSize);
                    w.Flag(7, m.TakesSettings);
                    w.Flag(8, m.HasMoved);
                    w.Flag(9, m.IsRemoved);
                    w.Optional(10, m.Granted);
                    w.Flag(11, m.KeepsVersions);
                },
                r => new FileHeld(GatewayWire.OpOf(r), r.Part(2, ListingWire.Codec), r.Text(3), (Rights)r.UInt(4))
                {
                    IsDelegated = r.Flag(5),
                    MaxSize = r.Optional(6),
                    TakesSettings = r.Flag(7),
                    HasMoved = r.Flag(8),
                    IsRemoved = r.Flag(9),
                    Granted = r.Optional(10),
                    KeepsVersions = r.Flag(11),
                }
            ),
        ];
}
