using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>What a mount tells the instance about an open file. Append only.</summary>
internal enum HoldKind
{
    /// <summary>A client is opening the file, so another mount's delegation must end.</summary>
    Recall = 0,

    /// <summary>The same, and the file's bytes are kept until the first renewal.</summary>
    Open = 1,

    /// <summary>The file is still open. This also extends the mount's delegation.</summary>
    Renew = 2,

    /// <summary>The mount wants to buffer writes.</summary>
    Delegate = 3,

    /// <summary>The mount gives its delegation back.</summary>
    Return = 4,

    /// <summary>The mount no longer has the file open.</summary>
    Close = 5,
}

/// <summary>Names an open file in a request, which then needs neither the file's name nor its permissions.</summary>
/// <param name="Ticket">From <see cref="HoldProtocol.FileHeld"/>. An invalid one is ignored.</param>
/// <param name="File">The id that the file had last.</param>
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

    /// <summary>What an upload sets with its commit, if the caller may change the mode. Null: nothing.</summary>
    public FileSettings? Settings { get; init; }

    /// <summary>
    /// Ranges that an upload fills with zeros, or that an update leaves alone, as <see cref="Holes"/>.
    /// </summary>
    public string Unwritten { get; init; } = "";

    /// <summary>The mount has created the file and sent no bytes for it, so the upload may take its id.</summary>
    public bool IsFirstUpload { get; init; }
}

/// <summary>Attributes that a program has set while it was writing a new file. Null: that one stays.</summary>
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
            Mode = (Mode & 0x1ff) ?? file.Mode,
            Accessed = Accessed ?? file.Accessed,
        };
}

/// <summary>How mounts keep the <see cref="OpenState"/> of files. Nodes accept it from format 5 on.</summary>
internal static class HoldProtocol
{
    /// <summary>Answered <see cref="FileHeld"/>. ESTALE: the file is gone. EIO: the mount is fenced.</summary>
    /// <param name="Needs">Checked, unless the request's ticket has them.</param>
    /// <param name="HasChanges">The mount has buffered changes. Without any, it is no longer fenced.</param>
    public sealed record HoldFile(Head Head, string Path, ulong Inode, HoldKind Kind, Rights Needs, bool HasChanges)
        : ILook,
            IPathRequest
    {
        string IRequest.Command => "HoldFile";
    }

    /// <param name="Ticket">Proves to later requests that the caller has opened the file.</param>
    /// <param name="Rights">What the ticket allows. Other requests are checked each time.</param>
    public sealed record FileHeld(OpId Op, Entry Entry, string Ticket, Rights Rights) : IFinal
    {
        public bool IsDelegated { get; init; }

        /// <summary>The size up to which the owner's quota lets the file grow; null: any, or not requested.</summary>
        public ulong? MaxSize { get; init; }

        /// <summary>
        /// The size up to which the ticket guarantees a commit; null: it guarantees none, or needs not.
        /// </summary>
        public ulong? Granted { get; init; }

        /// <summary>Bytes that an upload replaces stay, so they count toward both sizes.</summary>
        public bool KeepsVersions { get; init; }

        /// <summary>The caller may send <see cref="FileSettings"/> with an upload.</summary>
        public bool TakesSettings { get; init; }

        /// <summary>The path of the request no longer leads to the file.</summary>
        public bool HasMoved { get; init; }

        /// <summary>The file was removed or replaced, and can only be read.</summary>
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
                    w.Part(2, GatewayWire.EntryCodec, m.Entry);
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
                r => new FileHeld(GatewayWire.OpOf(r), r.Part(2, GatewayWire.EntryCodec), r.Text(3), (Rights)r.UInt(4))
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
