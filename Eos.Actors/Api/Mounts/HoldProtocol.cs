using System.Collections.Immutable;
using Eos.Kernel;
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
[Wire("open-handle")]
internal sealed partial record OpenHandle([Field(1)] string Ticket, [Field(2)] FileId File)
{
    /// <summary>The settings that an upload applies at commit if the caller may change the mode, or null.</summary>
    [Field(3)]
    public FileSettings? Settings { get; init; }

    /// <summary>The ranges that an upload zero-fills or an update skips, in <see cref="Holes"/> format.</summary>
    [Field(4)]
    public string Unwritten { get; init; } = "";

    /// <summary>Whether the mount created the file and has sent no data, so the upload may reuse its id.</summary>
    [Field(5)]
    public bool IsFirstUpload { get; init; }
}

/// <summary>The attributes that a program set while writing a new file. Null values stay unchanged.</summary>
[Wire("file-settings")]
internal sealed partial record FileSettings([Field(1)] uint? Mode, [Field(2)] Instant? Accessed)
{
    public FileRecord ApplyTo(FileRecord file) =>
        file with
        {
            Mode = (Mode & Modes.Permissions) ?? file.Mode,
            Accessed = Accessed ?? file.Accessed,
        };
}

/// <summary>The requests with which mounts maintain a file's <see cref="OpenState"/>.</summary>
internal static partial class HoldProtocol
{
    /// <summary>Returns <see cref="FileHeld"/>, ESTALE if the file is gone, or EIO if the mount is fenced.</summary>
    /// <param name="Needs">The rights to check, unless the request's ticket already grants them.</param>
    /// <param name="HasChanges">Whether the mount has buffered changes. If not, its fence is lifted.</param>
    [Message("gw.hold-file")]
    public sealed partial record HoldFile(
        Head Head,
        string Path,
        [Field(3)] ulong Inode,
        [Field(4)] HoldKind Kind,
        [Field(5)] Rights Needs,
        [Field(6)] bool HasChanges
    ) : ILook, IPathRequest
    {
        /// <summary>Whether an open for writing also requests the delegation. An older node ignores this.</summary>
        [Field(7)]
        public bool Delegates { get; init; }

        string IRequest.Command => "HoldFile";
    }

    /// <param name="Ticket">Proves in later requests that the caller has opened the file.</param>
    /// <param name="Rights">The rights that the ticket grants. Other rights are checked on each request.</param>
    [Message("gw.file-held")]
    public sealed partial record FileHeld(
        OpId Op,
        [Field(2)] Entry Entry,
        [Field(3)] string Ticket,
        [Field(4)] Rights Rights
    ) : IReportingResponse
    {
        [Field(5)]
        public bool IsDelegated { get; init; }

        /// <summary>The max file size that the owner's quota allows, or null if unlimited or not queried.</summary>
        [Field(6)]
        public ulong? MaxSize { get; init; }

        /// <summary>The file size up to which the ticket guarantees a commit, or null if not applicable.</summary>
        [Field(10)]
        public ulong? Granted { get; init; }

        /// <summary>Whether replaced data is kept as a version and so counts toward both size limits.</summary>
        [Field(11)]
        public bool KeepsVersions { get; init; }

        /// <summary>Whether the caller may send <see cref="FileSettings"/> with an upload.</summary>
        [Field(7)]
        public bool TakesSettings { get; init; }

        /// <summary>Whether the path in the request no longer leads to the file.</summary>
        [Field(8)]
        public bool HasMoved { get; init; }

        /// <summary>Whether the file was removed or replaced and can only be read.</summary>
        [Field(9)]
        public bool IsRemoved { get; init; }

        [Field(12)]
        public ImmutableArray<ChangeReport> Reports { get; init; } = [];

        IFinal IReportingResponse.With(ImmutableArray<ChangeReport> reports) => this with { Reports = reports };
    }
}
