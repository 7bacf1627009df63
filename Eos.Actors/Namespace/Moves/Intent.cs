using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>Specifies the action that a caller wants to perform in a directory or on one of its entries.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Intent
{
    /// <summary>Traverse the directory.</summary>
    Enter,

    /// <summary>List the directory or read a file.</summary>
    Read,

    /// <summary>Create an entry.</summary>
    Create,

    /// <summary>Write to or overwrite an existing file.</summary>
    Update,

    /// <summary>Remove an entry.</summary>
    Delete,

    /// <summary>Rename an entry, as checked at the source.</summary>
    RenameOut,

    /// <summary>Rename an entry, as checked at the target.</summary>
    RenameIn,

    /// <summary>Replace a file with another entry. The file's own mode is not checked.</summary>
    Replace,
}
