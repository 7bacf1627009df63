using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>Specifies the action that a caller wants to perform in a directory or on one of its entries.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Intent
{
    /// <summary>Pass through to what is below.</summary>
    Enter,

    /// <summary>List names, or read a file.</summary>
    Read,

    /// <summary>Make a new name.</summary>
    Create,

    /// <summary>Write into or replace a file that is there.</summary>
    Update,

    /// <summary>Remove a name.</summary>
    Delete,

    /// <summary>Take a name away by renaming.</summary>
    RenameOut,

    /// <summary>Bring a name in by renaming.</summary>
    RenameIn,

    /// <summary>Put another entry under the name of a file. The file's own mode does not count for that.</summary>
    Replace,
}
