using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>Defines the messages with which directories track the files that mounts have open.</summary>
internal static class OpenStateProtocol
{
    public static readonly Shape<KeyValuePair<FileId, Instant>> KeptCodec = new(
        "kept-file",
        (v, w) =>
        {
            w.UInt(1, v.Key.Value);
            w.At(2, v.Value);
        },
        r => KeyValuePair.Create(new FileId(r.UInt(1)), r.At(2))
    );

    /// <summary>Updates a mount's hold and returns <see cref="Held"/>. The gateway checks permissions.</summary>
    /// <param name="Name">The file's name, or empty if the file is detached.</param>
    public sealed record Hold(DirectoryId Directory, Call Call, string Name, FileId File, HoldKind Kind, ulong Mount)
        : IDetachedCommand
    {
        /// <inheritdoc cref="HoldProtocol.HoldFile.HasChanges"/>
        public bool HasChanges { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => OpenStateRules.Hold(directory, this, facts);
    }

    public sealed record Held(DirectoryId Directory, OpId Op, FileRecord File) : IReply;

    /// <param name="Name">The file's name, or empty if the file is detached.</param>
    /// <param name="State">The new state, or null if no mount has the file open.</param>
    public sealed record OpenStateSet(Stamp Stamp, string Name, FileId File, OpenState? State) : IRepeatableEvent
    {
        /// <summary>
        /// Whether the event recalls or revokes a delegation, and so is stored at once and ends the directory's leases.
        /// </summary>
        public bool IsUrgent { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => OpenStateRules.Apply(directory, this);

        Touched IEvent.TouchedIn(DirectoryState before) =>
            Name.Length == 0 ? new() { Detached = [File] } : Touched.Entries(Name);
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            Command<Hold>(
                "dir.hold",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.File.Value);
                    w.UInt(5, (ulong)m.Kind);
                    w.UInt(6, m.Mount);
                    w.Flag(7, m.HasChanges);
                },
                r => new Hold(To(r), CallOf(r), r.Text(3), new FileId(r.UInt(4)), (HoldKind)r.UInt(5), r.UInt(6))
                {
                    HasChanges = r.Flag(7),
                }
            ),
            Reply<Held>(
                "dir.held",
                (m, w) => w.Part(3, RecordShapes.File, m.File),
                r => new Held(To(r), OpOf(r), r.Part(3, RecordShapes.File))
            ),
            Event<OpenStateSet>(
                "dir.e.open-state-set",
                (m, w) =>
                {
                    w.Text(2, m.Name);
                    w.UInt(3, m.File.Value);
                    w.Part(4, OpenState.Codec, m.State);
                    w.Flag(5, m.IsUrgent);
                },
                r => new OpenStateSet(At(r), r.Text(2), new FileId(r.UInt(3)), r.OptionalPart(4, OpenState.Codec))
                {
                    IsUrgent = r.Flag(5),
                }
            ),
        ];
}
